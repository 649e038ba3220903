using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Applies the commands that submit, plan and finish operations, and that dissolve groups, for
/// <see cref="MetaRules"/>.</summary>
internal static class OperationSteps
{
    public static (MetaState Next, MetaReply Reply) Submit(MetaState state, SubmitOperation command)
    {
        // A retry is recognized for as long as the state has the operation, even if its reply is no longer remembered.
        if (state.OperationOf(command.Request) is not null)
        {
            return (state, new OperationAccepted(command.Request));
        }

        return OperationRules.RefusalOnSubmission(state, command.Body) is { } fault
            ? (state, new MetaRefused(fault))
            : (OperationLedger.Submit(state, command), new OperationAccepted(command.Request));
    }

    /// <summary>Checks that a group is the next one that its operation needs. A retry gets the group that was formed
    /// before.</summary>
    /// <returns>The reply to the command, or null if the group is to be formed.</returns>
    public static MetaReply? AnswerBeforeForming(MetaState state, Operation? operation, OperationPart part)
    {
        if (operation is not { IsPending: true })
        {
            return MetaRules.NotPending(part.Operation);
        }

        if (part.Ordinal >= 0 && part.Ordinal < operation.Formed.Length)
        {
            return new GroupFormed(state.Placements[operation.Formed[part.Ordinal]]);
        }

        return part.Ordinal == operation.Formed.Length && part.Ordinal < operation.Body.GroupsToForm
            ? null
            : new MetaRefused($"number {part.Ordinal} of {operation.Body.GroupsToForm} groups is not the next: {operation.Formed.Length} are formed");
    }

    public static (MetaState Next, MetaReply Reply) Plan(MetaState state, PlanConfiguration command)
    {
        var last = state.LastConfiguration();
        if (command.Expected != last.Number || command.Epoch != state.Epoch)
        {
            return (state, MetaRules.ConflictAt(state));
        }

        if (state.OperationOf(command.Operation) is not { IsPending: true } operation)
        {
            return (state, MetaRules.NotPending(command.Operation));
        }

        if ((PlanRules.Refusal(state, command.Shards) ?? PlanRules.RefusalOf(operation, command.Shards)) is { } fault)
        {
            return (state, new MetaRefused(fault));
        }

        var planned =
            new Configuration(last.Number.Next(), command.Epoch, ConfigurationChanges.Share(last, command.Shards));
        return (state with { Planned = planned, PlannedFor = command.Operation }, new MetaAccepted());
    }

    public static (MetaState Next, MetaReply Reply) Finish(MetaState state, FinishOperation command)
    {
        if (command.Epoch != state.Epoch)
        {
            return (state, MetaRules.ConflictAt(state));
        }

        if (state.OperationOf(command.Operation) is not { IsPending: true } operation)
        {
            return (state, MetaRules.NotPending(command.Operation));
        }

        return command.Outcome is OperationDone && RefusalWhenDone(state, operation.Body) is { } fault
            ? (state, new MetaRefused(fault))
            : (OperationLedger.Finish(state, operation, command.Outcome), new MetaAccepted());
    }

    /// <summary>Returns why the operation cannot succeed without a new configuration, or null if it can. Joins and
    /// leaves always need one.</summary>
    private static string? RefusalWhenDone(MetaState state, OperationBody body) => body switch
    {
        Move => null,
        Drain drain => DrainRules.IsDone(state, drain) ? null : "a node that is drained still has replicas",
        _ => "only a Move and a Drain are done without a configuration",
    };

    public static (MetaState Next, MetaReply Reply) Dissolve(MetaState state, DissolveGroup command)
    {
        if (command.Epoch != state.Epoch)
        {
            return (state, MetaRules.ConflictAt(state));
        }

        if (!state.Left.ContainsKey(command.Group))
        {
            return (state, new MetaRefused($"{command.Group} has not left"));
        }

        Invariant.Holds(
            state.LastConfiguration().Shards.All(shard => shard.Group != command.Group),
            "a group that has left is given no shard");
        var next =
            state with { Placements = state.Placements.Remove(command.Group), Left = state.Left.Remove(command.Group) };
        return (next, new MetaAccepted());
    }
}
