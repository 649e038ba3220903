using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Engine.Deployments;

/// <summary>
/// Computes the controller's steps that finish drains, and that retire nodes which have left for good.
/// </summary>
internal static class DrainPlanner
{
    /// <summary>
    /// An automatic retirement does not shrink the meta group below this size, because it could then lose no further
    /// node. Only an operator's drain does.
    /// </summary>
    private const int MetaReplicasMin = 3;

    /// <summary>
    /// Returns the command that refuses an impossible drain, or the retirement of a running node, before it moves
    /// anything. Null if there is no such drain.
    /// </summary>
    public static FinishOperation? Refusal(MetaState state, PlannerSettings settings, ControllerFacts facts)
    {
        foreach (var (operation, drain) in DrainRules.Pending(state))
        {
            var reason = drain.Retirement is not null && drain.Nodes.All(facts.IsRunning)
                ? "the node is running"
                : facts.ImpossibleDrains.GetValueOrDefault(operation.Id);
            if (reason is not null && !(drain.Retirement is null && DrainRules.IsDone(state, drain)))
            {
                return OperationPlanner.Finish(state, operation, settings, new OperationRefused(reason));
            }
        }

        return null;
    }

    /// <summary>
    /// Returns the command that finishes a completed drain, or else one that retires a long-absent node. Null if
    /// neither is due.
    /// </summary>
    /// <remarks>
    /// A drain finishes regardless of earlier pending operations. An operator's drain of a node finishes before that
    /// node's retirement, so that the node cannot rejoin.
    /// </remarks>
    public static MetaCommand? Next(MetaState state, PlannerSettings settings, ControllerFacts facts)
    {
        var done = DrainRules.Pending(state).OrderBy(one => one.Drain.Retirement is not null)
            .FirstOrDefault(one => DrainRules.IsDone(state, one.Drain)).Operation;
        if (done is not null)
        {
            return OperationPlanner.Finish(state, done, settings, new OperationDone(state.LastConfiguration().Number));
        }

        return facts.GoneFor.Keys.Order()
            .Where(node => IsLongGone(state, settings, facts, node)
                && state.Placements.Values.All(placement => !Holds(node, placement) || CanShrink(state, placement)))
            .Select(node => Retirements.DrainOf(node, Retirement.IsReplaced, state)).OfType<Drain>()
            .Select(drain => new SubmitOperation(StepId.Of(state, $"retire {drain.Nodes[0]}", state.Version), drain))
            .FirstOrDefault();
    }

    /// <summary>Returns whether the node has been absent for so long that its replicas were replaced.</summary>
    /// <remarks>A founder that still votes in the meta group does not count, although that group could shrink. It
    /// could return with an older version, and would then vote on a log that it cannot apply. A replica that has
    /// not got its vote yet does not matter, because only a higher level may be able to take it back.</remarks>
    public static bool HasLeftForGood(
        MetaState state, PlannerSettings settings, ControllerFacts facts, NodeName node) =>
        IsLongGone(state, settings, facts, node) && state.Placements.Values.All(placement => placement.Replicas
            .Where(replica => replica.Node == node)
            .All(replica => facts.Members.GetValueOrDefault(placement.Group) is { } fact && !replica.IsLeaving
                && !fact.Members.HasVoter(replica.Replica)));

    /// <summary>
    /// Returns whether the node has been absent long enough to be retired. The nodes that a recovery has given up stay,
    /// so that the operator sees what is missing. A read-only node may be absent for any time, unless its host is
    /// temporary.
    /// </summary>
    private static bool IsLongGone(MetaState state, PlannerSettings settings, ControllerFacts facts, NodeName node) =>
        facts.GoneFor.TryGetValue(node, out var gone) && gone >= settings.ReplaceAfter
        && state.Nodes.TryGetValue(node, out var record) && record.Incarnation != RecoveryRecord.NoDirectory
        && (!record.IsReadOnly || record.IsTemporary);

    private static bool Holds(NodeName node, Placement placement) =>
        placement.Replicas.Any(replica => replica.Node == node);

    /// <summary>Whether <see cref="ReplicaDrops"/> may take a replica away without a successor. The voter that goes is
    /// dead, so the smaller group survives as many further losses as before.</summary>
    private static bool CanShrink(MetaState state, Placement placement) =>
        !placement.Replicas.Any(replica => replica.IsLeaving)
        && placement.Replicas.Length > Math.Max(MetaReplicasMin, DrainRules.ReplicasNeeded(state, placement));
}
