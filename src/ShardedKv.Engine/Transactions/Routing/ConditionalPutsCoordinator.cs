using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Transactions;

/// <summary>Sends a transaction as <see cref="ConditionalPuts"/>, and converts the shard's reply into the reply to a
/// transaction.</summary>
/// <remarks>The region chooses this by the transaction's shape. So the journal needs no request of its own in any API,
/// and does not have to know the cluster's feature level.</remarks>
internal sealed class ConditionalPutsCoordinator(Transaction transaction) : Coordinator
{
    private KvReply? _answer;

    public override bool IsScan => false;

    public override KvReply? Answer => _answer;

    /// <summary>Whether a valid transaction only compares and puts keys of one shard.</summary>
    /// <remarks>One with a request ID does not qualify, because its first attempt may have been sent as a transaction
    /// before the cluster's level rose, and a retry must be the same command.</remarks>
    public static bool CanSend(Transaction transaction, RoutingView routes)
    {
        if (routes.Meta.FeatureLevel < FeatureLevels.FewerSteps
            || transaction is not { Id: null, Holding: null, Then.IsEmpty: false, Else.IsEmpty: true })
        {
            return false;
        }

        var (limits, shard) = (routes.Meta.Limits, routes.ShardOf(transaction).Range);
        foreach (var operation in transaction.Then)
        {
            var operands = operation.Operands;
            var isPlainPut = operation.Type.Has(RequestTraits.SetsValue) && operation.NeededLevel == 0
                && operands is { Condition: null, ExpiresAfter: null };
            if (!isPlainPut || operands.Value.Length > limits.ValueBytesMax || !IsInShard(operation.Key))
            {
                return false;
            }
        }

        foreach (var compare in transaction.If)
        {
            if (!IsInShard(compare.Key))
            {
                return false;
            }
        }

        return true;

        bool IsInShard(Key key) => shard.Contains(RoutingKey.Of(key.Span, limits.Hashing));
    }

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing) =>
        [ConditionalPuts.Of(transaction)];

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        _answer = reply switch
        {
            Done last => Decided(reply, conflict: null, RepliesUpTo(last.Revision)),
            StepDone done when StepResult.Of(done) is var result =>
                Decided(reply, result.Conflict, [.. result.Replies.Select(stored => stored.ToReply())]),
            _ => reply,
        };
        return null;
    }

    private static TransactionDone Decided(KvReply reply, Key? conflict, ImmutableArray<KvReply> replies) =>
        new(conflict, replies) { Seen = SessionToken.Empty.With(reply.Mark) };

    private ImmutableArray<KvReply> RepliesUpTo(Revision last)
    {
        var replies = ImmutableArray.CreateBuilder<KvReply>(transaction.Then.Length);
        for (var later = transaction.Then.Length - 1; later >= 0; later--)
        {
            replies.Add(new Done(new Revision(last.Value - later)));
        }

        return replies.MoveToImmutable();
    }
}
