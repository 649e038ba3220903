using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;

namespace ShardedKv.Engine.Batches;

/// <summary>Reads several keys of one shard in order, each as if it had been requested alone.</summary>
internal static class ManyReads
{
    /// <returns>The replies for a prefix of the keys. The prefix ends when the values reach the request's byte limit,
    /// or before a key that cannot be read now. If that is the first key, its refusal is returned instead.
    /// In a read of one moment, the mark of an absent key is <see cref="ShardReads.AbsentSince"/>.</returns>
    public static KvReply Read(GetShardKeys request, ShardReads reads)
    {
        var replies = ImmutableArray.CreateBuilder<KvReply>(request.Keys.Length);
        var mark = default(ShardMark?);
        for (var bytes = 0; replies.Count < request.Keys.Length && (bytes < request.BytesMax || replies.Count == 0);)
        {
            var key = request.Keys[replies.Count];
            var reply = reads.Get(new Get(key) { Tier = request.Tier });
            if (reply is not (Found or NotFound or Rejected))
            {
                return replies.Count == 0 ? reply : Answered();
            }

            // Keep the highest mark. The reply for a key that has expired may carry a later revision than the others.
            mark = mark is { } newest && !(reply.Mark?.Revision > newest.Revision) ? newest : reply.Mark;
            bytes += reply is Found found ? found.Value.Length : 0;
            var since = reply is NotFound absent && !request.Tier.AnyReplica ? reads.AbsentSince(key, absent) : null;
            replies.Add(reply with { Mark = since });
        }

        return Answered();

        ManyAnswered Answered() => new(replies.ToImmutable()) { Mark = mark };
    }
}
