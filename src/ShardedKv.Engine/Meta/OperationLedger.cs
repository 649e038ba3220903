using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>The operations of g0's state, from one state to the next.</summary>
internal static class OperationLedger
{
    public static MetaState Submit(MetaState state, SubmitOperation command)
    {
        var operation = new Operation(command.Request, command.Body, [], OperationPending.Instance);
        var next = state with { Operations = state.Operations.Add(operation) };
        if (command.Body is not Cancel cancel)
        {
            return next;
        }

        next = Finish(next, next.OperationOf(cancel.Operation)!, new OperationRefused("it was cancelled"));
        return Finish(next, operation, new OperationDone(state.LastConfiguration().Number));
    }

    public static MetaState Formed(MetaState state, Operation operation, GroupId group) => state with
    {
        Operations = state.Operations.Replace(operation, operation with { Formed = operation.Formed.Add(group) }),
    };

    /// <summary>With what follows from the outcome: the operation's plan has ended, the groups of a Leave have left, and so have those that were
    /// formed for what was refused. Of finished operations the last ones are kept.</summary>
    public static MetaState Finish(MetaState state, Operation operation, OperationOutcome outcome)
    {
        var finished = operation with { Outcome = outcome };
        var others = state.Operations.Remove(operation);
        var number = state.LastConfiguration().Number;
        var leaving = outcome is OperationDone ? Leaving(operation.Body) : operation.Formed;
        var next = outcome is OperationDone && operation.Body is Drain drain ? DrainRules.Done(state, drain) : state;
        return next with
        {
            Operations = Remembering(others, finished),
            Left = state.Left.AddRange(leaving.Select(group => KeyValuePair.Create(group, number))),
            Pinned = state.FeatureLevel < FeatureLevels.Operators
                ? state.Pinned
                : PinnedShards.After(PinnedShards.Of(state), finished),
            Planned = state.PlannedFor == operation.Id ? null : state.Planned,
            PlannedFor = state.PlannedFor == operation.Id ? null : state.PlannedFor,
        };
    }

    /// <summary>A retirement is not kept, so hosts that come and go do not displace what operators asked for.</summary>
    private static ImmutableArray<Operation> Remembering(ImmutableArray<Operation> others, Operation finished)
    {
        if (finished.Body is Drain { Retirement: not null })
        {
            return others;
        }

        var oldest = others.Count(other => !other.IsPending) >= OperationRules.FinishedMax
            ? others.First(other => !other.IsPending)
            : null;
        return (oldest is null ? others : others.Remove(oldest)).Add(finished);
    }

    private static ImmutableArray<GroupId> Leaving(OperationBody body) => body is Leave leave ? leave.Groups : [];
}
