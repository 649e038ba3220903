using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Batches;

/// <summary>Coordinates a request for many keys, each of which gets its own reply at its own index. The keys of each
/// shard are sent together, in as few requests as the size limits allow.</summary>
/// <remarks>Each shard has one request in flight at a time, so that puts of the same key stay in order. After a request
/// has failed, its shard gets no further ones, because the failed request may still be applied later and must not
/// follow them.</remarks>
internal abstract class ManyKeysCoordinator : Coordinator
{
    private readonly KvReply?[] replies;

    /// <summary>For each key that was read, its shard's revision, and one since which an absent key has been absent.
    /// </summary>
    private readonly (Revision Read, Revision AbsentSince)[] marks;
    private ShardKeys[] shards = [];
    private int missing;
    private SessionToken seen = SessionToken.Empty;

    /// <param name="count">The number of keys.</param>
    protected ManyKeysCoordinator(int count) =>
        (replies, marks, missing) = (new KvReply?[count], new (Revision, Revision)[count], count);

    public override bool IsScan => false;

    public override KvReply? Answer =>
        missing > 0 ? null
        : new ManyAnswered([.. replies.Select(reply => KeyLocked.ToReleased(reply!))]) { Seen = seen };

    /// <summary>Whether a single reply of one shard covered all keys, so that they were read from one
    /// snapshot.</summary>
    public bool IsFromOneSnapshot => shards is [{ Requests: 1 }];

    /// <summary>Whether any key of a read has no definite result, for example because its shard did not
    /// answer.</summary>
    public bool HasFailed => replies.Any(reply => reply is not (Found or NotFound or Rejected));

    /// <summary>Whether some keys were locked by transactions, and nothing else has failed.</summary>
    public bool IsBlockedByLocks =>
        HasFailed && replies.All(reply => reply is Found or NotFound or Rejected or KeyLocked);

    /// <summary>Whether no key has changed since the earlier read <paramref name="before"/>. Keys that could not be
    /// read are ignored. A key that was absent both times may have existed in between, unless its shard says otherwise
    /// or has not changed.</summary>
    public bool IsUnchangedSince(ManyKeysCoordinator before) =>
        replies.Zip(before.replies).Index().All(both => both.Item switch
    {
        (Found now, Found then) => now.Revision == then.Revision,
        (NotFound, NotFound) => marks[both.Index].AbsentSince <= before.marks[both.Index].Read,
        (Found or NotFound, Found or NotFound) => false,
        _ => true,
    });

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        shards = [.. Enumerable.Range(0, replies.Length)
            .GroupBy(place => configuration.Find(RoutingKey.Of(KeyAt(place).Span, hashing))!.Shard)
            .Select(keys => new ShardKeys(keys.Key, [.. keys]))];
        return [.. shards.Select(keys => Next(keys, shards.Length))];
    }

    public override KvRequest? HandleReply(int part, KvReply reply)
    {
        var keys = shards[part];
        seen = seen.With(reply.Mark);
        var told = reply switch
        {
            ManyAnswered many => many.Replies,
            BatchDone batch => batch.Replies,
            _ => [],
        };
        keys.Requests++;
        foreach (var one in told)
        {
            var read = reply.Mark?.Revision ?? default;
            var since = one.Mark?.Revision is { } known && known < read ? known : read;
            marks[keys.Indexes[keys.Answered]] = (read, since);
            Answered(keys.Indexes[keys.Answered++], one is NotFound ? new NotFound() : LimitReply(one));
        }

        if (told.IsEmpty)
        {
            while (keys.Answered < keys.Asked)
            {
                Answered(keys.Indexes[keys.Answered++], reply);
            }
        }

        var refusal = told.IsEmpty ? NotAsked(reply) : OverflowReply;
        if (refusal is null && keys.Answered < keys.Indexes.Length)
        {
            return Next(keys, shards.Length);
        }

        while (keys.Answered < keys.Indexes.Length)
        {
            Answered(keys.Indexes[keys.Answered++], refusal!);
        }

        return null;
    }

    /// <summary>The reply for all remaining keys once the whole reply is full. It is null until then.</summary>
    protected virtual KvReply? OverflowReply => null;

    protected abstract Key KeyAt(int place);

    /// <summary>Builds a shard's next request, for the keys from <see cref="ShardKeys.Answered"/> on, and sets
    /// <see cref="ShardKeys.Asked"/> to where it ends.</summary>
    /// <param name="shardCount">The number of shards that the whole request involves.</param>
    protected abstract KvRequest Next(ShardKeys keys, int shardCount);

    /// <summary>Lets a subclass replace the reply for one key, for example to enforce a size limit.</summary>
    protected virtual KvReply LimitReply(KvReply reply) => reply;

    /// <summary>Returns the reply for keys that were never sent because an earlier request to their shard
    /// failed.</summary>
    private static KvReply NotAsked(KvReply failed) =>
        failed is OutcomeUnknown
            ? new Unavailable("an earlier put to the same shard has an unknown outcome; nothing was done for this one")
            : failed;

    private void Answered(int place, KvReply reply)
    {
        replies[place] = reply;
        missing--;
    }

    /// <summary>Tracks the progress of the keys of one shard.</summary>
    /// <param name="places">The indexes of these keys in the whole request, in ascending order.</param>
    protected sealed class ShardKeys(ShardId shard, int[] places)
    {
        public ShardId Shard => shard;

        public int[] Indexes => places;

        /// <summary>How many of these keys have a reply.</summary>
        public int Answered { get; set; }

        /// <summary>How many of these keys have been sent.</summary>
        public int Asked { get; set; }

        /// <summary>Counts the shard's replies. <see cref="PutManyCoordinator"/> also increments it for each batch that
        /// it sends, and derives the batch's request ID from it.</summary>
        public int Requests { get; set; }
    }
}
