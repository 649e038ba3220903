using ShardedKv.Raft;

namespace ShardedKv.Engine.Network;

/// <summary>Keeps the newest failover lease renewal that a link has sent, and the newest answer to one. The link
/// resends them when it changes its route, because between distant nodes the lease would expire before the next renewal
/// is answered. Both messages are safe to repeat.</summary>
internal sealed class LeaseMessages<TMessage>
{
    /// <summary>An older message belongs to a member that has stopped renewing, or to a former keeper.</summary>
    private const long AgeMillisecondsMax = 2_000;

    private readonly Dictionary<bool, (TMessage Message, MonotonicTime SentAt)> _newest = [];

    public void Sent(TMessage message, bool isAnswer, MonotonicTime now) => _newest[isAnswer] = (message, now);

    /// <summary>Returns the messages that are recent enough to resend, and forgets all messages.</summary>
    public List<TMessage> TakeRecent(MonotonicTime now)
    {
        var recent = _newest.Values.Where(last => now.Milliseconds - last.SentAt.Milliseconds < AgeMillisecondsMax)
            .Select(last => last.Message).ToList();
        _newest.Clear();
        return recent;
    }
}
