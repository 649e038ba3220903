using System.Text.Json.Serialization;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Json;
using ShardedKv.Raft;

namespace ShardedKv.Http.Recoveries;

[Document("RecoveryPlan", "What a recovery from a lost majority does, and what it costs.")]
internal sealed class RecoveryPlanDocument
{
    [Field("The cluster's id.")]
    [JsonRequired]
    public string Cluster { get; set; } = "";

    [Field("The nodes with which the cluster goes on.", LengthMin = 1)]
    [JsonRequired]
    public string[] Survivors { get; set; } = [];

    [Field("The nodes whose data directories are given up. Wipe them, or keep them off.")]
    [JsonRequired]
    public string[] LostNodes { get; set; } = [];

    [Field("The groups that are rebuilt. Group 0 is the meta group.")]
    [JsonRequired]
    public RebuiltGroupDocument[] RebuiltGroups { get; set; } = [];

    [Field("The shards that may lose acknowledged writes.", Minimum = 0)]
    [JsonRequired]
    public int[] ShardsAtRisk { get; set; } = [];

    [Field("Those of them that start empty, because no survivor has a complete copy.", Minimum = 0)]
    [JsonRequired]
    public int[] EmptyShards { get; set; } = [];

    public static RecoveryPlanDocument Of(RecoveryPlan plan) => new()
    {
        Cluster = plan.Cluster.ToString(),
        Survivors = [.. plan.Survivors.Select(node => node.Value)],
        LostNodes = [.. plan.LostNodes.Select(node => node.Value)],
        RebuiltGroups =
        [
            .. plan.RebuiltGroups.Select(
                group => new RebuiltGroupDocument { Group = group.Group.Value, Node = group.Node?.Value }),
        ],
        ShardsAtRisk = [.. plan.ShardsAtRisk.Select(shard => shard.Value)],
        EmptyShards = [.. plan.EmptyShards.Select(shard => shard.Value)],
    };

    /// <returns>Null if a member or an item is null, or if the cluster's id is not one.</returns>
    public RecoveryPlan? ToPlan() =>
        Guid.TryParse(Cluster, out var cluster) && IsWhole(Survivors) && IsWhole(LostNodes) && IsWhole(RebuiltGroups)
        && IsWhole(ShardsAtRisk) && IsWhole(EmptyShards)
            ? new RecoveryPlan(
                new ClusterId(cluster),
                [.. Survivors.Select(node => new NodeName(node))],
                [.. LostNodes.Select(node => new NodeName(node))],
                [.. RebuiltGroups.Select(group => group.ToGroup())],
                [.. ShardsAtRisk.Select(shard => new ShardId(shard))],
                [.. EmptyShards.Select(shard => new ShardId(shard))])
            : null;

    private static bool IsWhole<T>(T[]? items) => items is not null && items.All(item => item is not null);
}

[Document("RebuiltGroup", "A group that a recovery rebuilds.")]
internal sealed class RebuiltGroupDocument
{
    [Field("The group's number.", Minimum = 0)]
    [JsonRequired]
    public int Group { get; set; }

    [Field("The survivor on which it goes on. If there is none, the group is dissolved.")]
    public string? Node { get; set; }

    public RebuiltGroup ToGroup() => new(new GroupId(Group), Node is null ? null : new NodeName(Node));
}
