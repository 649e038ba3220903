using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Chooses the next step of one pending operation. The steps are to form its groups, announce a plan, wait
/// until the moving shards are copied, and then publish the plan or give up.</summary>
/// <remarks>A plan is published unchanged. Shards change in size while they are copied, and if the plan followed those
/// changes, its copies might never finish.</remarks>
internal static class OperationPlanner
{
    /// <summary>Returns the next command, or null while the operation waits for copies or for usable nodes.</summary>
    public static MetaCommand? Next(
        MetaState state, Operation operation, PlannerSettings settings, ControllerFacts facts)
    {
        if (OperationRules.Refusal(state, operation.Body) is { } fault)
        {
            return Finish(state, operation, settings, new OperationRefused(RefusalWording.Of(fault)));
        }

        if (operation.Formed.Length < operation.Body.GroupsToForm)
        {
            return Form(state, operation, settings, facts);
        }

        var last = state.LastConfiguration();
        if (state.Planned is { } planned && state.PlannedFor == operation.Id)
        {
            // Publishing freezes the shards that move, so it never happens while a copy is far behind.
            var behind = CopiesBehind(last, planned, facts);
            if (behind.Count == 0)
            {
                return Publish(state, operation, settings, planned.Shards);
            }

            return StalledCopies.Reason(behind, settings, facts) is { } reason
                ? Finish(state, operation, settings, new OperationRefused(reason))
                : null;
        }

        var shards = Assignments(state, operation, facts);
        if (!shards.SequenceEqual(last.Shards))
        {
            return new PlanConfiguration(
                IdOf(state, operation, settings, "plan"), last.Number, state.Epoch, shards, operation.Id);
        }

        // A join or a leave needs a new configuration even if no shard moves. A move to the shard's current group does
        // not.
        return operation.Body is Move
            ? Finish(state, operation, settings, new OperationDone(last.Number))
            : Publish(state, operation, settings, shards);
    }

    /// <summary>Forms the operation's next group, or returns null while too few nodes are usable.</summary>
    private static FormGroup? Form(
        MetaState state, Operation operation, PlannerSettings settings, ControllerFacts facts)
    {
        var (ordinal, loads) = (operation.Formed.Length, new NodeLoads(state, settings, facts));
        var chosen = operation.Body switch
        {
            Join join => join.Groups[ordinal],
            JoinAuto { Replicas: >= GroupSizes.TolerantMin } when loads.AwaitsPromotions => null,
            JoinAuto join => GroupPlanner.NodesOf(loads, join.Replicas),
            _ => throw new ArgumentOutOfRangeException(
                nameof(operation), operation, "this operation does not create groups"),
        };
        if (chosen is not { } nodes)
        {
            return null;
        }

        return new FormGroup(StepId.OfAttempt(state, settings, $"form {operation.Id}"), state.Epoch, nodes)
        {
            Part = new OperationPart(operation.Id, ordinal),
        };
    }

    private static ImmutableArray<ShardAssignment> Assignments(
        MetaState state, Operation operation, ControllerFacts facts)
    {
        var current = state.LastConfiguration().Shards;
        return operation.Body switch
        {
            Move move => (move.Others ?? []).Append(move.Shard)
                .Aggregate(current, (shards, shard) => Rebalancer.Move(shards, shard, move.To)),
            Leave leave => Rebalancer.Balance(current, [.. state.Members().Except(leave.Groups)], facts.ShardBytes),
            _ => Rebalancer.Balance(current, [.. state.Members(), .. operation.Formed], facts.ShardBytes),
        };
    }

    private static List<(PreCopy Copy, GroupId From)> CopiesBehind(
        Configuration last, Configuration planned, ControllerFacts facts) =>
        [
            .. planned.Shards.Zip(last.Shards)
                .Where(pair => pair.First != pair.Second)
                .Select(pair => (new PreCopy(pair.First.Shard, planned.Number, pair.First.Group), pair.Second.Group))
                .Where(move => !facts.Close.Contains(move.Item1)),
        ];

    private static PutConfiguration Publish(
        MetaState state, Operation operation, PlannerSettings settings, ImmutableArray<ShardAssignment> shards) =>
        new(IdOf(state, operation, settings, "publish"), state.LastConfiguration().Number, state.Epoch, shards)
        {
            Operation = operation.Id,
        };

    public static FinishOperation Finish(
        MetaState state, Operation operation, PlannerSettings settings, OperationOutcome outcome) =>
        new(StepId.OfAttempt(state, settings, $"finish {operation.Id}"), state.Epoch, operation.Id, outcome);

    private static RequestId IdOf(MetaState state, Operation operation, PlannerSettings settings, string step) =>
        StepId.Of(state, settings, $"{step} {operation.Id}", state.LastConfiguration().Number.Value);
}
