using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Recoveries;

namespace ShardedKv.Core.Controller;

/// <summary>What g0 is to do next: first to have a configuration, then to have every group's replicas where they should be, then the operations that were asked
/// for, the oldest first, then to be rid of groups that have left. Whoever directs proposes what this returns, and asks again when g0's state or the facts have changed, or after a while: the same
/// state gives the same request id, so repeating is harmless. Nothing is kept but in g0, so whoever directs next goes on where the last one stood.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ControllerDirector
{
    /// <returns>Null when there is nothing to do, or nothing before the facts change.</returns>
    public static MetaCommand? Next(MetaState? state, DirectorSettings settings, ControllerFacts facts)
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

        // Only for what is there to do: a controller that changes hands writes nothing by that.
        return facts.HadEpoch ? null : new AcquireEpoch(StepId.Of(state, settings, "epoch", state.Epoch), settings.Holder)
        {
            Expected = state.FeatureLevel < FeatureLevels.HandOff ? null : state.Epoch,
        };
    }

    /// <summary>The highest feature level that all nodes know, and that all voting nodes agree to.</summary>
    /// <remarks>A node that is away may come back with the program that it had: nothing rises without its word, unless it
    /// has left for good, or is read-only. No group depends on a read-only node that returns too old to take part.
    /// </remarks>
    internal static int CommonLevel(MetaState state, DirectorSettings settings, ControllerFacts facts) =>
        state.Nodes.Keys.Min(node =>
            DrainDirector.HasLeftForGood(state, settings, facts, node)
            || (state.IsReadOnly(node) && facts.GoneFor.ContainsKey(node))
                ? int.MaxValue
                : Math.Min(
                    facts.FeatureLevels.GetValueOrDefault(node),
                    state.IsReadOnly(node) ? int.MaxValue : facts.AgreedLevels.GetValueOrDefault(node, int.MaxValue)));

    private static MetaCommand? Step(MetaState state, DirectorSettings settings, ControllerFacts facts)
    {
        if (state.Configurations.IsEmpty)
        {
            return Founding.Next(state, settings);
        }

        return (MetaCommand?)Raise(state, settings, facts)
            ?? DrainDirector.Refusal(state, settings, facts)
            ?? MemberDirector.Next(state, settings, facts)
            ?? DrainDirector.Next(state, settings, facts)
            ?? (state.OldestPending() is { } operation
                ? OperationDirector.Next(state, operation, settings, facts)
                : GroupPlanner.Next(state, settings, facts))
            ?? (MetaCommand?)Dissolution(state, settings, facts)
            ?? DropAbandonedCopies(state, settings, facts);
    }

    private static RaiseLevel? Raise(MetaState state, DirectorSettings settings, ControllerFacts facts) =>
        CommonLevel(state, settings, facts) is var level && level > state.FeatureLevel
            ? new RaiseLevel(StepId.Of(state, settings, "level", level), state.Epoch, level)
            : null;

    /// <summary>
    /// An operation that is refused after its plan was announced leaves copies of shards behind. A group drops them
    /// when it applies the next configuration, and cannot be dissolved before, so an unchanged one is published.
    /// </summary>
    private static PutConfiguration? DropAbandonedCopies(
        MetaState state, DirectorSettings settings, ControllerFacts facts)
    {
        var last = state.LastConfiguration();
        if (state.OldestPending() is not null || facts.CopiesFor <= last.Number)
        {
            return null;
        }

        var id = StepId.Of(state, settings, "drop copies", last.Number.Value);
        return new PutConfiguration(id, last.Number, state.Epoch, last.Shards);
    }

    private static DissolveGroup? Dissolution(MetaState state, DirectorSettings settings, ControllerFacts facts)
    {
        foreach (var (group, number) in state.Left)
        {
            // Of an earlier configuration it says nothing: the group may not have got yet what it has to hand on.
            if (facts.EmptyAt.TryGetValue(group, out var at) && at >= number)
            {
                return new DissolveGroup(StepId.Of(state, settings, "dissolve", group.Value), state.Epoch, group);
            }
        }

        return null;
    }
}
