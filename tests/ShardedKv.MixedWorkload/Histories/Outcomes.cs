using ShardedKv.Core.Requests;

namespace ShardedKv.MixedWorkload.Histories;

/// <summary>Sorts replies by what they say about the request's effect.</summary>
internal static class Outcomes
{
    /// <summary>This attempt had no effect, and never will have one.</summary>
    public static bool DidNothing(KvReply reply) =>
        reply is Unavailable or Busy or ReadOnly or TooStale or Rejected { Reason: RejectReason.FeatureLevel };

    public static bool IsDefinite(KvReply reply) => reply is ManyAnswered many
        ? many.Replies.All(IsDefinite)
        : reply is not OutcomeUnknown && !DidNothing(reply);

    public static bool IsLockLost(KvReply? reply) =>
        (reply is TransactionRefused refused ? refused.Why : reply) is Rejected { Reason: RejectReason.LockLost };

    /// <summary>The revision that a write has made; null: it changed nothing.</summary>
    public static Revision? RevisionMade(KvReply reply) => reply switch
    {
        Done done => done.Revision,
        Counted counted => counted.Revision,
        Replaced replaced => replaced.Revision,
        _ => null,
    };

    /// <summary>The operations on single keys that were carried out, each with its own reply.</summary>
    public static IEnumerable<(KvRequest Operation, KvReply Reply)> Parts(KvRequest request, KvReply reply) =>
        (request, reply) switch
        {
            (Batch batch, BatchDone done) => batch.Operations.Zip(done.Replies),
            (Transaction transaction, TransactionDone done) =>
                (done.Conflict is null ? transaction.Then : transaction.Else).Zip(done.Replies),
            (GetMany get, ManyAnswered many) => get.Keys.Select(KvRequest (key) => new Get(key)).Zip(many.Replies),
            (PutMany put, ManyAnswered many) => put.Puts.Cast<KvRequest>().Zip(many.Replies),
            (Batch or Transaction or GetMany or PutMany or Scan or Watch or DeleteRange, _) => [],
            _ => [(request, reply)],
        };

    /// <summary>The operations on single keys that the request may carry out.</summary>
    public static IEnumerable<KvRequest> Operations(KvRequest request) => request switch
    {
        Batch batch => batch.Operations,
        Transaction transaction => transaction.Then.Concat(transaction.Else),
        _ => [request],
    };
}
