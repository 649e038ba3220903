using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Sessions;

namespace ShardedKv.Engine.Transactions;

/// <summary>Holds the rules that a shard applies to a parallel commit, in addition to those of
/// <see cref="TransactionWrites"/>.</summary>
internal static class ParallelCommitRules
{
    /// <returns>The session name of the request ID that the prepare reserves, or null if it reserves none.</returns>
    public static SessionId? ReservedNameOf(StepView prepare) =>
        prepare is { Reserved.Id: var id, PartKeys: [var first, ..] } ? SessionStamp.NameOf(id, first.Span) : null;

    /// <summary>Whether another attempt has reserved the command's id, so that the command has to wait.</summary>
    public static bool IsIdReserved(in CommandView command, ShardGeneration shard)
    {
        if (command.Digest is null || !shard.Transactions.HasLocks)
        {
            return false;
        }

        var name = command.Name ?? command.Session.Session;
        foreach (var (attempt, part) in shard.Transactions.Prepared)
        {
            if (part.ReservedName == name)
            {
                return attempt != command.Request.Step?.Transaction;
            }
        }

        return false;
    }

    /// <summary>Whether this resolve must do nothing, and must not even use up its request ID. Either its part is no
    /// longer prepared, or it would decide an attempt that the shard has promised never to commit, in reply to a
    /// settle.</summary>
    public static bool IsTooLate(in RequestView request, ShardGeneration shard) =>
        request.Step is { Kind: StepKind.Resolve } step
        && (step.IsParallel || step.Reserved is not null)
        && (!shard.Transactions.Prepared.ContainsKey(step.Transaction)
            || (step.IsParallel && shard.Transactions.Decided.ContainsKey(step.Transaction)));

    /// <summary>Records the decision until all other shards have applied their parts.</summary>
    public static void Decide(
        StepView resolve, ReadOnlyMemory<byte> key, ShardGeneration shard, LogTime time, ApplyScope scope)
    {
        var others = shard.Transactions.Prepared[resolve.Transaction].View.Keys
            .ConvertAll(other => (ReadOnlyMemory<byte>)other.ToArray());
        var decided = new DecidedTransaction(time, key.ToArray(), resolve.Decision, others);
        shard.Transactions.Decide(resolve.Transaction, decided with { Found = resolve.Found.ToArray() }, scope);
    }
}
