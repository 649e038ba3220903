using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Core.Operations;

/// <summary>What a recovery from a lost majority does, and what it costs. Lists are sorted.</summary>
/// <param name="Cluster">The cluster that the plan is for.</param>
/// <param name="Survivors">The nodes with which the cluster goes on.</param>
/// <param name="LostNodes">
/// The nodes whose data directories are given up for good. Wipe them or keep them off: together they may still be a
/// majority, and would serve their own version of the data.
/// </param>
/// <param name="RebuiltGroups">The groups that have no majority, and go on from one replica.</param>
/// <param name="ShardsAtRisk">
/// The shards that may lose acknowledged writes. No other shard loses any.
/// </param>
/// <param name="EmptyShards">
/// Those of <paramref name="ShardsAtRisk"/> of which no survivor has a usable copy. They start empty.
/// </param>
public sealed record RecoveryPlan(
    ClusterId Cluster,
    ImmutableArray<NodeName> Survivors,
    ImmutableArray<NodeName> LostNodes,
    ImmutableArray<RebuiltGroup> RebuiltGroups,
    ImmutableArray<ShardId> ShardsAtRisk,
    ImmutableArray<ShardId> EmptyShards)
{
    /// <summary>The survivors that are read-only nodes, and how far behind they were.</summary>
    public ImmutableArray<ReadOnlySurvivor> ReadOnlyNodes { get; init; } = [];

    /// <summary>
    /// Those of <see cref="ShardsAtRisk"/> of which a read-only node has only the part that a move had copied. They
    /// keep that part, and may lack keys of any age.
    /// </summary>
    public ImmutableArray<ShardId> IncompleteShards { get; init; } = [];

    /// <summary>
    /// The feature level to which the recovery raises the cluster, after which no node can go back to a version that
    /// does not support it. It is null if the level stays.
    /// </summary>
    public int? RaisesLevelTo { get; init; }

    /// <summary>Shows the items of the lists.</summary>
    public override string ToString() =>
        $"RecoveryPlan {{ Cluster = {Cluster}, Survivors = {Text(Survivors)}, LostNodes = {Text(LostNodes)}, "
        + $"RebuiltGroups = {Text(RebuiltGroups)}, ShardsAtRisk = {Text(ShardsAtRisk)}, "
        + $"EmptyShards = {Text(EmptyShards)}"
        + (IncompleteShards.IsDefaultOrEmpty ? "" : $", IncompleteShards = {Text(IncompleteShards)}")
        + (ReadOnlyNodes.IsDefaultOrEmpty ? "" : $", ReadOnlyNodes = {Text(ReadOnlyNodes)}")
        + (RaisesLevelTo is null ? "" : $", RaisesLevelTo = {RaisesLevelTo}")
        + " }";

    private static string Text<T>(ImmutableArray<T> items) => $"[{string.Join(", ", items.IsDefault ? [] : items)}]";
}

/// <summary>A group that has lost its majority.</summary>
/// <param name="Group">The group. Group 0 is the meta group, which every recovery founds anew.</param>
/// <param name="Node">
/// The survivor with its most advanced replica. Null if it has none left, in which case the group is dissolved.
/// </param>
public sealed record RebuiltGroup(GroupId Group, NodeName? Node);

/// <summary>
/// The result of <see cref="IClusterOperator.PlanRecoveryAsync"/> and <see cref="IClusterOperator.RecoverAsync"/>.
/// </summary>
public abstract record RecoveryAnswer
{
    private RecoveryAnswer()
    {
    }

    /// <summary>A majority is lost, and this is what a recovery would do. Nothing was changed.</summary>
    public sealed record Planned(RecoveryPlan Plan) : RecoveryAnswer;

    /// <summary>Every shard is served again.</summary>
    /// <param name="Plan">What was done. It can name fewer shards than the plan that was confirmed.</param>
    public sealed record Recovered(RecoveryPlan Plan) : RecoveryAnswer;

    /// <summary>Nothing was changed, for example because every group has a majority.</summary>
    public sealed record Refused(string Reason) : RecoveryAnswer;

    /// <summary>
    /// The recovery has begun, but did not finish. Until it does, shards cannot move and replicas are not replaced.
    /// Make a new plan and recover again.
    /// </summary>
    public sealed record Unfinished(string Reason) : RecoveryAnswer;
}
