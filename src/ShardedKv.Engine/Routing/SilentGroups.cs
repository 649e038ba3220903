using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Tracks the groups whose leaders a router has asked in vain for a whole attempt's time. Such a group is
/// electing a leader, has lost its majority, or cannot be reached.</summary>
/// <remarks>Admission keeps the requests for these groups from holding what other requests need. A group that is only
/// slow may count as silent for a moment, and its next reply ends that.</remarks>
internal sealed class SilentGroups
{
    /// <summary>Nothing is known about a group that nobody has asked for this long.</summary>
    private const long ForgottenMilliseconds = 10_000;

    private readonly Dictionary<GroupId, (long First, long Last, bool HasFailed)> _unanswered = [];
    private readonly HashSet<GroupId> _silent = [];

    public bool Any => _silent.Count > 0;

    /// <summary>Whether only a group's leader can serve the request.</summary>
    public static bool NeedsLeader(KvRequest request) => request.ReadAt is not { AnyReplica: true };

    public bool Contains(GroupId? group) => group is { } known && _silent.Contains(known);

    /// <summary>Whether a silent group's attempts have failed. Otherwise it may only be overloaded.</summary>
    public bool HasFailed(GroupId group) => _unanswered.GetValueOrDefault(group).HasFailed;

    public void Asked(GroupId group, KvRequest request, MonotonicTime now)
    {
        if (NeedsLeader(request) && !request.MayBeHeld)
        {
            var first = _unanswered.TryGetValue(group, out var asked) ? asked.First : now.Milliseconds;
            _unanswered[group] = (first, now.Milliseconds, asked.HasFailed);
        }
    }

    /// <returns>True if the reply ends the group's silence.</returns>
    public bool Replied(GroupId group, KvRequest request, KvReply reply)
    {
        if (reply is not (NotLeader or Unavailable or OutcomeUnknown or TooStale))
        {
            return NeedsLeader(request) && _unanswered.Remove(group) && _silent.Remove(group);
        }

        if (_unanswered.TryGetValue(group, out var asked))
        {
            _unanswered[group] = asked with { HasFailed = true };
        }

        return false;
    }

    /// <param name="patience">How long a group may leave all attempts unanswered before it is silent.</param>
    public void Tick(MonotonicTime now, TimeSpan patience)
    {
        foreach (var (group, asked) in _unanswered)
        {
            if (now.Milliseconds - asked.Last >= ForgottenMilliseconds + patience.TotalMilliseconds)
            {
                _unanswered.Remove(group);
                _silent.Remove(group);
            }
            else if (now.Milliseconds - asked.First >= patience.TotalMilliseconds)
            {
                _silent.Add(group);
            }
        }
    }
}
