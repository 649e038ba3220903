using System.Collections.Immutable;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Updates the list of operations in g0's state when one is submitted, forms a group or finishes. The caller
/// has already validated the command.</summary>
internal static class OperationLedger
{
    /// <summary>Adds a pending operation. A cancellation takes effect at once, and finishes both its target and
    /// itself.</summary>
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

    /// <summary>Records an operation's outcome and its consequences. Its plan is discarded, and a completed drain
    /// removes its nodes. The groups of a completed leave are marked as having left, and so are those that a refused
    /// operation had formed.</summary>
    public static MetaState Finish(MetaState state, Operation operation, OperationOutcome outcome)
    {
        var finished = operation with { Outcome = outcome };
        var others = state.Operations.Remove(operation);
        var number = state.LastConfiguration().Number;
        var leaving = outcome is OperationDone ? Leaving(operation.Body) : operation.Formed;
        var next = outcome is OperationDone && operation.Body is Drain drain ? DrainRules.Done(state, drain) : state;
        return next with
        {
            Operations = AppendFinished(others, finished),
            Left = state.Left.AddRange(leaving.Select(group => KeyValuePair.Create(group, number))),
            Pinned = state.FeatureLevel < FeatureLevels.Operators
                ? state.Pinned
                : PinnedShards.After(PinnedShards.Of(state), finished),
            Planned = state.PlannedFor == operation.Id ? null : state.Planned,
            PlannedFor = state.PlannedFor == operation.Id ? null : state.PlannedFor,
        };
    }

    /// <summary>Appends a finished operation, and forgets the oldest finished one if the list is full. A retirement is
    /// not kept, so that hosts that come and go do not displace operators' operations.</summary>
    private static ImmutableArray<Operation> AppendFinished(ImmutableArray<Operation> others, Operation finished)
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
