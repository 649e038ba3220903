using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Snapshots;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Snapshots;

public sealed class StoreSourcesTests
{
    private static readonly ReplicaId Self = new(1);

    [Fact]
    public void The_other_members_are_asked_in_turn_and_the_leaders_node_first()
    {
        var sources = new StoreSources(Self, new NodeName("n3"));

        Assert.Equal([3, 2, 3], Enumerable.Range(0, 3).Select(_ => sources.Next(Nodes(1, 2, 3))!.Value.Value));
        Assert.Equal([4, 3], Enumerable.Range(0, 2).Select(_ => sources.Next(Nodes(1, 3, 4))!.Value.Value));
    }

    [Fact]
    public void A_replica_that_is_alone_has_nobody_to_ask() => Assert.Null(new StoreSources(Self, null).Next(Nodes(1)));

    private static ImmutableSortedDictionary<ReplicaId, NodeName> Nodes(params long[] replicas) =>
        replicas.ToImmutableSortedDictionary(replica => new ReplicaId(replica), replica => new NodeName($"n{replica}"));
}
