using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Routing;

/// <summary>A node leads a group in this term. A term has one leader, so it does not matter who says so.</summary>
internal readonly record struct GroupLeader(GroupId Group, Term Term, NodeName Node);

/// <summary>Which node leads each group, for whoever moves something to it: a leader that was there for a moment in an election is passed over.</summary>
/// <param name="stableAfter">Who is still named after so long is stable. The first leader that is heard of is so at once: anywhere is better than nowhere.</param>
internal sealed class StableLeaders(TimeSpan stableAfter)
{
    private readonly Dictionary<GroupId, (GroupLeader Leader, MonotonicTime Since)> _newest = [];

    /// <summary>The leaders that were stable last. One that is gone stays until the next is stable. Another instance whenever something in it is another.</summary>
    public ImmutableSortedDictionary<GroupId, NodeName> Known { get; private set; } = ImmutableSortedDictionary<GroupId, NodeName>.Empty;

    /// <summary>To be told again and again while it is so: silence makes nobody stable.</summary>
    /// <returns>True: the first word of this leadership.</returns>
    public bool Hear(GroupLeader leader, MonotonicTime now)
    {
        var isNews = !_newest.TryGetValue(leader.Group, out var newest) || leader.Term > newest.Leader.Term;
        if (isNews)
        {
            _newest[leader.Group] = newest = (leader, now);
        }

        var isStable = now.Milliseconds - newest.Since.Milliseconds >= stableAfter.TotalMilliseconds || !Known.ContainsKey(leader.Group);
        if (isStable && leader.Term == newest.Leader.Term)
        {
            Known = Known.SetItem(leader.Group, leader.Node);
        }

        return isNews;
    }

    /// <summary>Groups that were dissolved are forgotten.</summary>
    public void Follow(MetaState meta)
    {
        foreach (var group in _newest.Keys.Where(meta.IsDissolved).ToList())
        {
            _newest.Remove(group);
            Known = Known.Remove(group);
        }
    }
}
