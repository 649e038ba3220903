using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Testing.Servers;

/// <summary>Finds two of the nodes n1, n2 and so on without which exactly one data group has no majority.</summary>
public sealed class LostGroup
{
    private readonly MetaState _meta;
    private readonly GroupId _group;

    internal LostGroup(MetaState meta)
    {
        int[] all = [.. Enumerable.Range(0, meta.Nodes.Count)];
        _meta = meta;
        Away = all.SelectMany(first => all[(first + 1)..].Select(second => new[] { first, second }))
            .First(pair => LostWithout(pair) is [var only] && only != MetaState.MetaGroup);
        (Left, _group) = ([.. all.Except(Away)], LostWithout(Away)[0]);
    }

    /// <summary>The indexes of the two nodes.</summary>
    public int[] Away { get; }

    /// <summary>The indexes of the other nodes.</summary>
    public int[] Left { get; }

    public bool Holds(Key key) =>
        _meta.LastConfiguration().Find(RoutingKey.Of(key.Span, KeyHashing.Tag))!.Group == _group;

    /// <summary>Returns prefixes with hash tags, of the lost group or of the others.</summary>
    public IEnumerable<string> Prefixes(bool areLost) => Enumerable.Range(0, int.MaxValue)
        .Select(number => $"{{tenant-{number}}}/").Where(prefix => Holds(Key.FromText(prefix)) == areLost);

    private GroupId[] LostWithout(int[] nodes) =>
    [
        .. _meta.Placements.Values.Where(group => group.Replicas.Length <= 2 * group.Replicas.Count(
            replica => nodes.Any(node => replica.Node == new NodeName($"n{node + 1}")))).Select(group => group.Group),
    ];
}
