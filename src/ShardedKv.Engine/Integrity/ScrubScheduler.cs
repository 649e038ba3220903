using ShardedKv.Raft;

namespace ShardedKv.Engine.Integrity;

/// <summary>Schedules the scrubs of a node's stores. One store is scrubbed at a time, and the one that has been due
/// longest goes first. The class does no I/O.</summary>
/// <param name="interval">The minimum time between the starts of two scrubs of the same store.</param>
internal sealed class ScrubScheduler(TimeSpan interval)
{
    private readonly long _interval = (long)interval.TotalMilliseconds;
    private readonly Dictionary<GroupId, long> _dueAt = [];
    private GroupId? _current;

    /// <param name="running">The groups whose replicas on this node have a store to scrub.</param>
    /// <returns>The group whose scrub starts now, or null if a scrub is running or none is due.</returns>
    public GroupId? Next(IEnumerable<GroupId> running, MonotonicTime now)
    {
        if (_current is not null)
        {
            return null;
        }

        foreach (var group in running.OrderBy(DueAt).ThenBy(group => group).Take(1)
            .Where(group => DueAt(group) <= now.Milliseconds))
        {
            _dueAt[group] = now.Milliseconds + _interval;
            _current = group;
        }

        return _current;
    }

    /// <summary>Records that a scrub has ended. The call is ignored unless the group is the one being
    /// scrubbed.</summary>
    /// <param name="isComplete">False if the store was closed or replaced during the scrub. The group is then due again
    /// at once, after those that are already waiting.</param>
    public void Ended(GroupId group, bool isComplete, MonotonicTime now)
    {
        if (_current != group)
        {
            return;
        }

        _current = null;
        if (!isComplete)
        {
            _dueAt[group] = now.Milliseconds;
        }
    }

    private long DueAt(GroupId group) => _dueAt.GetValueOrDefault(group, long.MinValue);
}
