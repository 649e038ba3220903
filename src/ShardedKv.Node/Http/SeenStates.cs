using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Http;

/// <summary>What a client has seen once it has an answer.</summary>
internal static class SeenStates
{
    /// <param name="before">What the request said of it.</param>
    public static SessionToken With(SessionToken before, KvReply reply) => SeenBy(reply) is { } shards
        ? shards.Marks.Aggregate(before, (token, mark) => token.With(mark with { Cluster = shards.Cluster }))
        : before.With(reply.Mark);

    /// <returns>Null unless the reply comes from several shards.</returns>
    private static SessionToken? SeenBy(KvReply reply) => (reply as Scanned)?.Seen ?? (reply as ManyAnswered)?.Seen
        ?? (reply as TransactionDone)?.Seen ?? (reply as RangeDeleted)?.Seen;
}
