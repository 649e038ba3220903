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

    [Field(
        "The shards at risk of which a read-only node has only the part that a move had copied. They keep that part. "
        + "Absent if there are none.",
        Minimum = 0)]
    public int[]? IncompleteShards { get; set; }

    [Field("The survivors that are read-only nodes. Absent if there are none.")]
    public ReadOnlySurvivorDocument[]? ReadOnlyNodes { get; set; }

    [Field("The feature level to which the recovery raises the cluster. Absent if the level stays.", Minimum = 1)]
    public int? RaisesLevelTo { get; set; }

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
        RaisesLevelTo = plan.RaisesLevelTo,
        IncompleteShards = plan.IncompleteShards.IsEmpty ? null : [.. plan.IncompleteShards.Select(one => one.Value)],
        ReadOnlyNodes = plan.ReadOnlyNodes.IsEmpty ? null : [.. plan.ReadOnlyNodes.Select(ReadOnlySurvivorDocument.Of)],
    };

    /// <returns>Null if a member or an item is null, or if the cluster's id is not one.</returns>
    public RecoveryPlan? ToPlan() =>
        Guid.TryParse(Cluster, out var cluster) && IsWhole(Survivors) && IsWhole(LostNodes) && IsWhole(RebuiltGroups)
        && IsWhole(ShardsAtRisk) && IsWhole(EmptyShards) && IsWhole(ReadOnlyNodes ?? [])
            ? new RecoveryPlan(
                new ClusterId(cluster),
                [.. Survivors.Select(node => new NodeName(node))],
                [.. LostNodes.Select(node => new NodeName(node))],
                [.. RebuiltGroups.Select(group => group.ToGroup())],
                [.. ShardsAtRisk.Select(shard => new ShardId(shard))],
                [.. EmptyShards.Select(shard => new ShardId(shard))])
            {
                RaisesLevelTo = RaisesLevelTo,
                IncompleteShards = [.. (IncompleteShards ?? []).Select(shard => new ShardId(shard))],
                ReadOnlyNodes = [.. (ReadOnlyNodes ?? []).Select(node => node.ToSurvivor())],
            }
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

[Document("ReadOnlySurvivor", "A read-only node that takes part in a recovery, and how far behind it was.")]
internal sealed class ReadOnlySurvivorDocument
{
    [Field("The node's name.")]
    [JsonRequired]
    public string Node { get; set; } = "";

    [Field("True if the recovery makes it a voter for good, because no voter survives.")]
    [JsonRequired]
    public bool BecomesVoter { get; set; }

    [Field("When it last heard from one of the lost voters, by its own clock. Absent if it has no record of them.")]
    public DateTimeOffset? LastContact { get; set; }

    [Field(
        "When it last had everything that its leaders had reported as committed, by its own clock. Absent if it has "
        + "no record of such a time.")]
    public DateTimeOffset? LastCaughtUp { get; set; }

    [Field(
        "The committed log entries that it is known to lack. More may be missing, and a node that restarts forgets "
        + "which entries it has heard of.",
        Minimum = 0)]
    [JsonRequired]
    public long MissingEntries { get; set; }

    public static ReadOnlySurvivorDocument Of(ReadOnlySurvivor survivor) => new()
    {
        Node = survivor.Node.Value,
        BecomesVoter = survivor.BecomesVoter,
        LastContact = survivor.LastContact,
        LastCaughtUp = survivor.LastCaughtUp,
        MissingEntries = survivor.MissingEntries,
    };

    public ReadOnlySurvivor ToSurvivor() => new()
    {
        Node = new NodeName(Node),
        BecomesVoter = BecomesVoter,
        LastContact = LastContact,
        LastCaughtUp = LastCaughtUp,
        MissingEntries = MissingEntries,
    };
}
