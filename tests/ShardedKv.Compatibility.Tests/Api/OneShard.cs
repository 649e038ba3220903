using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Compatibility.Tests.Api;

/// <summary>The metadata of a cluster with one shard, whose group has replicas on n1 and n2.</summary>
internal static class OneShard
{
    public static readonly GroupId Group = new(1);
    public static readonly NodeName N1 = new("n1");
    public static readonly NodeName N2 = new("n2");

    public static readonly MetaState Meta = new(
        default,
        new StoreLimits(),
        ShardCount: 1,
        Version: 1,
        ImmutableSortedDictionary<NodeName, NodeRecord>.Empty,
        [new Configuration(new ConfigNumber(1), 1, InitialPlan.Spread(1, [Group]))],
        ImmutableSortedDictionary<GroupId, Placement>.Empty.Add(
            Group, new Placement(Group, 1, [new(new ReplicaId(1), N1, default), new(new ReplicaId(2), N2, default)])),
        Epoch: 1,
        EpochHolder: "test",
        NextGroup: 2,
        NextReplica: 3);
}
