using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Node.Tests.Fakes;

/// <summary>What a node may know of its cluster.</summary>
internal static class ClusterRecords
{
    /// <summary>Two shards. In configuration 1 g1 on n1 and n2 has both, in configuration 2 g2, which is gone, has the second.</summary>
    public static ClusterRecord WithTwoConfigurations(params ImmutableArray<Operation> operations) => new(
        new ClusterId(Guid.NewGuid()),
        FeatureLevel: 9,
        new StoreLimits(),
        [
            new Configuration(new ConfigNumber(1), 1, InitialPlan.Spread(2, [new GroupId(1)])),
            new Configuration(new ConfigNumber(2), 3, InitialPlan.Spread(2, [new GroupId(1), new GroupId(2)])),
        ],
        ImmutableSortedDictionary<GroupId, ImmutableArray<NodeName>>.Empty.Add(new GroupId(1), [new NodeName("n1"), new NodeName("n2")]),
        operations);
}
