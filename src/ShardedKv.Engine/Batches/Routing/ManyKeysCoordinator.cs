using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Batches;

/// <summary>Many keys, each with an answer at its own place. Those of one shard are asked together, in as few requests as their bounds allow.</summary>
/// <remarks>A shard's requests go out one after the other, so that puts of one key stay in their order. Once one of them has failed, the shard is asked nothing more: it may still be done
/// later, and must not be done after those that follow it.</remarks>
internal abstract class ManyKeysCoordinator : Coordinator
{
    private readonly KvReply?[] replies;
    private readonly Revision?[] marks;
    private ShardKeys[] shards = [];
    private int missing;
    private SessionToken seen = SessionToken.Empty;

    /// <param name="count">Of the keys.</param>
    protected ManyKeysCoordinator(int count) => (replies, marks, missing) = (new KvReply?[count], new Revision?[count], count);

    public override bool IsScan => false;

    public override KvReply? Answer =>
        missing > 0 ? null
        : new ManyAnswered([.. replies.Select(reply => KeyLocked.ToReleased(reply!))]) { Seen = seen };

    /// <summary>All keys were in one answer of one shard.</summary>
    public bool IsOfOneMoment => shards is [{ Requests: 1 }];

    /// <summary>A shard did not answer.</summary>
    public bool HasFailed => replies.Any(reply => reply is not (Found or NotFound or Rejected));

    /// <summary>Keys were locked, and nothing else has failed.</summary>
    public bool IsHeldUp => HasFailed && replies.All(reply => reply is Found or NotFound or Rejected or KeyLocked);

    /// <summary>Nothing has changed since then; keys that could not be read do not count. One that is absent both times may have been there in between, unless its shard has stood still.</summary>
    public bool IsAs(ManyKeysCoordinator before) => replies.Zip(before.replies).Index().All(both => both.Item switch
    {
        (Found now, Found then) => now.Revision == then.Revision,
        (NotFound, NotFound) => marks[both.Index] is { } mark && mark == before.marks[both.Index],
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

    public override KvRequest? Take(int part, KvReply reply)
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
            marks[keys.Places[keys.Answered]] = reply.Mark?.Revision;
            Answered(keys.Places[keys.Answered++], Judge(one));
        }

        if (told.IsEmpty)
        {
            while (keys.Answered < keys.Asked)
            {
                Answered(keys.Places[keys.Answered++], reply);
            }
        }

        var refusal = told.IsEmpty ? NotAsked(reply) : Full;
        if (refusal is null && keys.Answered < keys.Places.Length)
        {
            return Next(keys, shards.Length);
        }

        while (keys.Answered < keys.Places.Length)
        {
            Answered(keys.Places[keys.Answered++], refusal!);
        }

        return null;
    }

    /// <summary>Set once no further key can be answered.</summary>
    protected virtual KvReply? Full => null;

    protected abstract Key KeyAt(int place);

    /// <summary>Asks for the keys from <see cref="ShardKeys.Answered"/> on, and says in <see cref="ShardKeys.Asked"/> how far.</summary>
    /// <param name="shardCount">That are asked in all.</param>
    protected abstract KvRequest Next(ShardKeys keys, int shardCount);

    protected virtual KvReply Judge(KvReply reply) => reply;

    /// <summary>Of keys that were to be asked for after others, which have failed.</summary>
    private static KvReply NotAsked(KvReply failed) =>
        failed is OutcomeUnknown
            ? new Unavailable("an earlier put to the same shard has an unknown outcome; nothing was done for this one")
            : failed;

    private void Answered(int place, KvReply reply)
    {
        replies[place] = reply;
        missing--;
    }

    /// <summary>The keys of one shard.</summary>
    /// <param name="places">In the whole request, ascending.</param>
    protected sealed class ShardKeys(ShardId shard, int[] places)
    {
        public ShardId Shard => shard;

        public int[] Places => places;

        /// <summary>So many of the places have their answer.</summary>
        public int Answered { get; set; }

        /// <summary>So many of them have been asked for.</summary>
        public int Asked { get; set; }

        /// <summary>Requests that were answered.</summary>
        public int Requests { get; set; }
    }
}
