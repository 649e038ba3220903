using ShardedKv.Raft.Messages;

namespace ShardedKv.Raft.Transfer;

/// <summary>
/// Tracks a leadership transfer in progress (thesis §3.10). The leader brings the target up to date, and then tells it
/// to campaign at once.
/// </summary>
internal sealed class LeaderTransfer(ReplicaId target, long deadlineTick)
{
    public ReplicaId Target => target;

    /// <summary>
    /// Whether <see cref="TimeoutNow"/> has been sent. It is sent only once, so if it is lost, the transfer ends at its
    /// deadline.
    /// </summary>
    public bool IsTimeoutNowSent { get; private set; }

    public bool HasExpired(long tick) => tick >= deadlineTick;

    /// <summary>
    /// Whether the target is up to date and has not yet been told to campaign. It stays up to date, because the leader
    /// refuses proposals during a transfer and does not ask this during a joint configuration.
    /// </summary>
    public bool MaySendTimeoutNow(LogIndex match, LogIndex last) => !IsTimeoutNowSent && match == last;

    public void MarkTimeoutNowSent() => IsTimeoutNowSent = true;
}
