using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Validates cluster operations, and explains each refusal to the caller. An operation is checked on the node
/// that receives it, when g0 applies its submission, and again when it reaches the head of the queue, because earlier
/// operations change the state.</summary>
internal static class OperationRules
{
    /// <summary>The most pending operations. Further submissions are refused, and may be retried as new
    /// requests.</summary>
    public const int PendingMax = 64;

    /// <summary>The most finished operations whose outcome can still be looked up. Beyond that, the oldest is
    /// forgotten.</summary>
    public const int FinishedMax = ClusterRecord.FinishedMax;

    /// <summary>The most groups in one join or leave.</summary>
    public const int GroupsMax = 64;

    /// <summary>Checks an operation when it is submitted. If other operations are queued, it skips the checks whose
    /// result they could change.</summary>
    /// <returns>The reason for refusing the operation, or null if it is accepted.</returns>
    public static string? RefusalOnSubmission(MetaState state, OperationBody body)
    {
        if (state.FeatureLevel < FeatureLevels.HandOff)
        {
            return $"the cluster is at feature level {state.FeatureLevel}, and groups and shards change from level {FeatureLevels.HandOff} on: "
                + "not every node of it knows hand-off yet";
        }

        if (state.Configurations.IsEmpty)
        {
            return "the cluster has no configuration yet";
        }

        if (body is Cancel cancel)
        {
            // A cancellation is never queued, so it is possible even when the queue is full.
            return CancelRefusal(state, cancel);
        }

        var pending = state.Operations.Count(operation => operation.IsPending);
        if (pending >= PendingMax)
        {
            return $"{PendingMax} operations are waiting, which is the most";
        }

        return Malformed(state, body) ?? (state.OldestPending() is null ? FaultAtHeadOfQueue(state, body) : null);
    }

    /// <summary>Checks an operation once all earlier ones have finished.</summary>
    /// <returns>The reason for refusing the operation, or null if it can be carried out.</returns>
    public static string? Refusal(MetaState state, OperationBody body) =>
        Malformed(state, body) ?? FaultAtHeadOfQueue(state, body);

    private static string? Malformed(MetaState state, OperationBody body) => body switch
    {
        Join join => NumberRefusal("Join", join.Groups.Length)
            ?? join.Groups.Select(nodes => NodesRefusal(state, nodes)).FirstOrDefault(fault => fault is not null),
        JoinAuto join => NumberRefusal("Join", join.Groups) ?? ReplicasRefusal(state, join.Replicas),
        Leave leave => NumberRefusal("Leave", leave.Groups.Length)
            ?? DuplicateRefusal(leave.Groups)
            ?? leave.Groups.Select(group => Unknown(state, group)).FirstOrDefault(fault => fault is not null),
        Drain drain => DrainRules.Refusal(state, drain),
        Cancel cancel => CancelRefusal(state, cancel),
        Move move => Unknown(state, move.To)
            ?? (state.LastConfiguration().Shards.Any(shard => shard.Shard == move.Shard)
                ? null
                : $"there is no shard {move.Shard}"),
        _ => throw new InvariantException("every type of operation is handled"),
    };

    private static string? FaultAtHeadOfQueue(MetaState state, OperationBody body) => body switch
    {
        Join or JoinAuto or Drain or Cancel => null,
        Leave leave => leave.Groups.Select(group => NoMember(state, group)).FirstOrDefault(fault => fault is not null)
            ?? (state.Members().All(leave.Groups.Contains)
                ? "the last group may not leave: its shards would be nowhere"
                : null),
        Move move => NoMember(state, move.To),
        _ => throw new InvariantException("every type of operation is handled"),
    };

    private static string? CancelRefusal(MetaState state, Cancel cancel) => state.OperationOf(cancel.Operation) switch
    {
        _ when state.FeatureLevel < FeatureLevels.Deployments =>
            $"the cluster is at feature level {state.FeatureLevel}, and operations can be cancelled from level "
            + $"{FeatureLevels.Deployments} on: {FeatureLevels.Remedy}",
        null => $"there is no operation {cancel.Operation}",
        { IsPending: false } => $"operation {cancel.Operation} has ended already",
        { Body: Drain { Retirement: not null } drain } =>
            $"the cluster is replacing {string.Join(", ", drain.Nodes)}, which has stopped or cannot be reached; "
            + "that ends by itself if the node comes back",
        _ => null,
    };

    private static string? NumberRefusal(string operation, int groups) => groups switch
    {
        < 1 => $"a {operation} of no group changes nothing",
        > GroupsMax => $"a {operation} is of {GroupsMax} groups at most; this one is of {groups}",
        _ => null,
    };

    private static string? NodesRefusal(MetaState state, ImmutableArray<NodeName> nodes)
    {
        if (nodes.Length is < 1 or > MetaRules.ReplicasMax)
        {
            return $"a group has replicas on 1 to {MetaRules.ReplicasMax} nodes; this one names {nodes.Length}";
        }

        var draining = state.Draining();
        return DuplicateRefusal(nodes)
            ?? nodes.Where(node => !state.Nodes.ContainsKey(node))
                .Select(node => $"{node} is not a node of this cluster").FirstOrDefault()
            ?? nodes.Where(node => state.Nodes[node].Incarnation == RecoveryRecord.NoDirectory)
                .Select(node => $"{node} was lost, and has not joined again").FirstOrDefault()
            ?? nodes.Where(state.IsReadOnly)
                .Select(node => $"{node} is a read-only node, which copies every group and votes in none")
                .FirstOrDefault()
            ?? nodes.Where(draining.Contains).Select(node => $"{node} is being drained").FirstOrDefault();
    }

    private static string? ReplicasRefusal(MetaState state, int replicas)
    {
        if (replicas is < 1 or > MetaRules.ReplicasMax)
        {
            return $"a group has 1 to {MetaRules.ReplicasMax} replicas, not {replicas}";
        }

        var nodes = state.VotingNodes.Values.ExceptBy(state.Draining(), node => node.Name)
            .Count(node => node.Incarnation != RecoveryRecord.NoDirectory);
        var besides = state.VotingNodes.Count < state.Nodes.Count ? ", not counting read-only nodes" : "";
        return replicas > nodes ? $"{replicas} replicas need as many nodes; the cluster has {nodes}{besides}" : null;
    }

    internal static string? DuplicateRefusal<T>(ImmutableArray<T> items)
        where T : struct, IEquatable<T>
    {
        var seen = new HashSet<T>();
        return items.Where(item => !seen.Add(item)).Select(item => $"{item} is named twice").FirstOrDefault();
    }

    private static string? Unknown(MetaState state, GroupId group)
    {
        if (group == MetaState.MetaGroup)
        {
            return $"{group} is the meta group, which holds no shards";
        }

        if (state.Left.ContainsKey(group))
        {
            return $"{group} has left";
        }

        return state.Placements.ContainsKey(group) ? null : $"there is no group {group}";
    }

    /// <summary>Returns why the group cannot take part in a leave or a move, or null if it can. A group that a join has
    /// formed can do so only once that join is complete.</summary>
    private static string? NoMember(MetaState state, GroupId group) =>
        state.Members().Contains(group) ? null : Unknown(state, group) ?? $"{group} has not joined yet";
}
