using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;

namespace ShardedKv.Engine.Batches;

/// <summary>Reads the keys of one shard, one after the other, each as if it had been asked for alone.</summary>
internal static class ManyReads
{
    /// <returns>Of the first keys, at least one: the answer ends where the room for values does, and before a key that cannot be read now. That one's refusal when it is the first.</returns>
    public static KvReply Read(GetShardKeys request, ShardReads reads)
    {
        var replies = ImmutableArray.CreateBuilder<KvReply>(request.Keys.Length);
        var mark = default(ShardMark?);
        for (var bytes = 0; replies.Count < request.Keys.Length && (bytes < request.BytesMax || replies.Count == 0);)
        {
            var reply = reads.Get(new Get(request.Keys[replies.Count]) { Tier = request.Tier });
            if (reply is not (Found or NotFound or Rejected))
            {
                return replies.Count == 0 ? reply : Answered();
            }

            // One key may tell of a later revision than the others: that its time has passed.
            mark = mark is { } newest && !(reply.Mark?.Revision > newest.Revision) ? newest : reply.Mark;
            bytes += reply is Found found ? found.Value.Length : 0;
            replies.Add(reply with { Mark = null });
        }

        return Answered();

        ManyAnswered Answered() => new(replies.ToImmutable()) { Mark = mark };
    }
}
