using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

/// <summary>Sends the requests that need <see cref="FeatureLevels.Entities"/>. While a cluster waits for that level, it
/// does their work with gets, listings and transactions, and gives no entity a life. The class is thread-safe.
/// </summary>
/// <remarks>This is all the code that exists only for that wait.</remarks>
internal sealed class EntityLevel
{
    private readonly LevelWatch _level = new(FeatureLevels.Entities);

    public static long RandomLife() => Random.Shared.NextInt64(EntityHead.LifeMin, EntityHead.HeldMin);

    /// <summary>False until the store has answered a request of the level.</summary>
    public bool HasLives => _level.IsReached;

    /// <returns>0 unless it <see cref="HasLives"/>.</returns>
    public long NewLife() => _level.IsReached ? RandomLife() : 0;

    /// <param name="request">A <see cref="WriteEntities"/>, a <see cref="RecoverEntity"/>, or a transaction that
    /// compares a fence.</param>
    public async Task<KvReply> AskAsync(StoreCalls store, KvRequest request)
    {
        if (!await _level.IsKnownToBeBelowAsync(store.Store, store.Cancellation).ConfigureAwait(false))
        {
            var reply = await store.AskAsync(request).ConfigureAwait(false);
            if (reply is not Rejected { Reason: RejectReason.FeatureLevel })
            {
                if (reply is EntityAnswer)
                {
                    _level.IsReached = true;
                }

                return reply;
            }

            _level.Refused();
        }

        return await (request switch
        {
            WriteEntities write => WriteAsync(store, write),
            RecoverEntity recovery => RecoverAsync(store, recovery),
            _ => store.AskAsync(WithoutFence((Transaction)request)),
        }).ConfigureAwait(false);
    }

    private static Transaction WithoutFence(Transaction transaction) => transaction with
    {
        If = [.. transaction.If.Select(one => one.Condition is IfFence ? new(one.Key, new IfPresent()) : one)],
    };

    /// <summary>Reads the head and the newest snapshot by its number. The caller looks at its time, and lists the
    /// events.</summary>
    private static async Task<KvReply> RecoverAsync(StoreCalls store, RecoverEntity request)
    {
        var (partition, query) =
            (PartitionLayout.OfTip(request.Key.Memory)!.Value, EntityQuery.TryDecode(request.Encoded)!);
        var get = new Get(Key.Of(partition.Head(query.Id.Span)));
        var reply = await store.AskAsync(get).ConfigureAwait(false);
        var head = StoreCalls.FoundIn(get, reply);
        var state =
            new EntityState(EntityHead.Decode(head is null ? [] : head.Value.Span), reply.Mark?.Revision ?? default);
        if (head is not null && query.Snapshots is var (first, last, _, _) && last >= Math.Max(0, first))
        {
            var numbers = new NumberedKeys(Key.Of(partition.Snapshot(query.Id.Span))).Between(first, last);
            var newest = await store.FirstAsync(new Scan(numbers) { Descending = true }).ConfigureAwait(false);
            state =
                newest is { } row ? state with { Snapshot = new(NumberedKeys.NumberOf(row.Key), row.Value) } : state;
        }

        return new EntityRecovered(state.Encode());
    }

    private Task<KvReply> WriteAsync(StoreCalls store, WriteEntities request)
    {
        var batch = EntityBatch.TryDecode(request.Encoded)!;
        batch = _level.IsReached ? batch
            : batch with { Writes = [.. batch.Writes.Select(write => write with { Life = 0 })] };
        return EntityTransaction.RunAsync(store, batch, PartitionLayout.OfTip(request.Key.Memory)!.Value, null);
    }
}
