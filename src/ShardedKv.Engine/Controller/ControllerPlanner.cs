using ShardedKv.Core.Requests;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Engine.Controller;

/// <summary>Chooses the next command that the controller proposes to the meta group (g0).</summary>
/// <remarks>
/// <para>A new cluster first gets its groups and its first configuration. After that, the order of priority is: raise
/// the feature level, place replicas and finish drains, carry out the oldest pending operation or add groups, dissolve
/// groups that have left, and drop abandoned shard copies.</para>
/// <para>The caller proposes the result, and calls again when g0's state or the facts have changed, or after a while.
/// The same state yields the same request ID, so a repeated proposal is harmless. This class keeps no state outside g0,
/// so a new controller continues where the previous one stopped.</para>
/// </remarks>
internal static class ControllerPlanner
{
    /// <summary>Returns the next command. If the controller does not hold the epoch yet, the command acquires
    /// it.</summary>
    /// <returns>Null if there is nothing to do until the state or the facts change.</returns>
    public static MetaCommand? Next(MetaState? state, PlannerSettings settings, ControllerFacts facts)
    {
        if (state is null)
        {
            return Founding.Initialize(settings);
        }

        if (state.Version == state.Recovery?.Version)
        {
            return new RestoreMeta(StepId.Of(state, "restore", state.Version), state);
        }

        if (Step(state, settings, facts) is not { } command)
        {
            return null;
        }

        if (state.EpochHolder == settings.Holder)
        {
            return command;
        }

        // The epoch is acquired only when there is work, so a change of controller writes nothing by itself.
        return facts.HadEpoch
            ? null
            : new AcquireEpoch(StepId.Of(state, settings, "epoch", state.Epoch), settings.Holder)
            {
                Expected = state.Epoch,
            };
    }

    /// <summary>Returns the highest feature level that all nodes support, and that all voting nodes agree to.</summary>
    /// <remarks>An unreachable node may come back with its old version, so the level does not rise without its report.
    /// The exceptions are a node that has left for good and a read-only node. No group depends on a read-only node that
    /// returns too old to take part.</remarks>
    internal static int CommonLevel(MetaState state, PlannerSettings settings, ControllerFacts facts) =>
        state.Nodes.Keys.Min(node =>
            DrainPlanner.HasLeftForGood(state, settings, facts, node)
            || (state.IsReadOnly(node) && facts.GoneFor.ContainsKey(node))
                ? int.MaxValue
                : Math.Min(
                    facts.FeatureLevels.GetValueOrDefault(node),
                    state.IsReadOnly(node) ? int.MaxValue : facts.AgreedLevels.GetValueOrDefault(node, int.MaxValue)));

    private static MetaCommand? Step(MetaState state, PlannerSettings settings, ControllerFacts facts)
    {
        if (state.IsBelowOldestLevel)
        {
            return IsUpgraded(state, facts) ? RaiseTo(FeatureLevels.Oldest, state, settings) : null;
        }

        if (state.Configurations.IsEmpty)
        {
            return Founding.Next(state, settings);
        }

        return (MetaCommand?)Raise(state, settings, facts)
            ?? DrainPlanner.Refusal(state, settings, facts)
            ?? MemberPlanner.Next(state, settings, facts)
            ?? DrainPlanner.Next(state, settings, facts)
            ?? (state.OldestPending() is { } operation
                ? OperationPlanner.Next(state, operation, settings, facts)
                : GroupPlanner.Next(state, settings, facts))
            ?? (MetaCommand?)Dissolution(state, settings, facts)
            ?? DropAbandonedCopies(state, settings, facts);
    }

    private static RaiseLevel? Raise(MetaState state, PlannerSettings settings, ControllerFacts facts) =>
        CommonLevel(state, settings, facts) is var level && level > state.FeatureLevel
            ? RaiseTo(level, state, settings)
            : null;

    private static RaiseLevel RaiseTo(int level, MetaState state, PlannerSettings settings) =>
        new(StepId.Of(state, settings, "level", level), state.Epoch, level);

    /// <summary>Whether a majority of the meta group and every reachable node have the <see cref="UpgradeGate"/>. This
    /// does not wait for the other nodes, because a dead one could not be replaced while the gate is closed.</summary>
    private static bool IsUpgraded(MetaState state, ControllerFacts facts) =>
        state.Nodes.Keys.Where(node => !facts.GoneFor.ContainsKey(node))
            .All(node => facts.FeatureLevels.GetValueOrDefault(node) > FeatureLevels.Oldest)
        && facts.Members.GetValueOrDefault(MetaState.MetaGroup)?.Members.IsQuorum(voter =>
            state.Placements[MetaState.MetaGroup].Find(voter) is { } replica
            && facts.FeatureLevels.ContainsKey(replica.Node)) == true;

    /// <summary>
    /// An operation that is refused after its plan was announced leaves copies of shards behind. A group drops them
    /// when it applies the next configuration, and cannot be dissolved before, so an unchanged one is published.
    /// </summary>
    private static PutConfiguration? DropAbandonedCopies(
        MetaState state, PlannerSettings settings, ControllerFacts facts)
    {
        var last = state.LastConfiguration();
        if (state.OldestPending() is not null || facts.CopiesFor <= last.Number)
        {
            return null;
        }

        var id = StepId.Of(state, settings, "drop copies", last.Number.Value);
        return new PutConfiguration(id, last.Number, state.Epoch, last.Shards);
    }

    private static DissolveGroup? Dissolution(MetaState state, PlannerSettings settings, ControllerFacts facts)
    {
        foreach (var (group, number) in state.Left)
        {
            // Being empty at an earlier configuration proves nothing, because the group may not yet have received a
            // shard that it has to hand off.
            if (facts.EmptyAt.TryGetValue(group, out var at) && at >= number)
            {
                return new DissolveGroup(StepId.Of(state, settings, "dissolve", group.Value), state.Epoch, group);
            }
        }

        return null;
    }
}
