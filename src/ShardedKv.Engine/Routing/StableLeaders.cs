using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>Reports that a node leads a group in a term. A term has at most one leader, so the source of the report
/// does not matter.</summary>
internal readonly record struct GroupLeader(GroupId Group, Term Term, NodeName Node);

/// <summary>Tracks the leader of each group for code that places work next to leaders. It ignores a leader that lasts
/// only a moment during elections.</summary>
/// <param name="stableAfter">A leader that is still reported after this time is stable. A group's first known leader
/// counts as stable at once, because any location is better than none.</param>
internal sealed class StableLeaders(TimeSpan stableAfter)
{
    private readonly Dictionary<GroupId, (GroupLeader Leader, MonotonicTime Since)> _newest = [];

    /// <summary>The last stable leader of each group. A lost leader stays until its successor is stable. The instance
    /// changes whenever its content does.</summary>
    public ImmutableSortedDictionary<GroupId, NodeName> Known { get; private set; } =
        ImmutableSortedDictionary<GroupId, NodeName>.Empty;

    /// <summary>Records a report of a leader. Call this repeatedly while the node leads, because only a later report
    /// makes a leader stable.</summary>
    /// <returns>True if this is the first report of a newer term.</returns>
    public bool Observe(GroupLeader leader, MonotonicTime now)
    {
        var isNews = !_newest.TryGetValue(leader.Group, out var newest) || leader.Term > newest.Leader.Term;
        if (isNews)
        {
            _newest[leader.Group] = newest = (leader, now);
        }

        var isStable = now.Milliseconds - newest.Since.Milliseconds >= stableAfter.TotalMilliseconds
            || !Known.ContainsKey(leader.Group);
        if (isStable && leader.Term == newest.Leader.Term)
        {
            Known = Known.SetItem(leader.Group, leader.Node);
        }

        return isNews;
    }

    /// <summary>Forgets the groups that have been dissolved.</summary>
    public void ForgetDissolved(MetaState meta)
    {
        foreach (var group in _newest.Keys.Where(meta.IsDissolved).ToList())
        {
            _newest.Remove(group);
            Known = Known.Remove(group);
        }
    }
}
