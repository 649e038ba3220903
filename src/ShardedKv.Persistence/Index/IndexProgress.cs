using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Tells how far the partitions and the index have got.</summary>
internal static class IndexProgress
{
    /// <summary>A restore or a recovery raises a shard's revision by at least this much.</summary>
    public const long RevisionJumpMin = 100_000_000_000;

    /// <summary>The index remembers so many restores and recoveries.</summary>
    private const int JumpsMax = 64;

    /// <returns>The revision of each partition's <see cref="PartitionKeys.Tip"/>, or -1 if it was never written.
    /// </returns>
    public static Task<long[]> TipsAsync(StoreCalls store, JournalKeys keys) => Task.WhenAll(keys.Partitions.Select(
        async partition => (await store.GetAsync(partition.Tip).ConfigureAwait(false))?.Revision.Value ?? -1));

    /// <returns>No stored row if the index is still empty.</returns>
    public static async Task<(IndexState State, Found? Stored)> StateAsync(StoreCalls store, JournalKeys keys) =>
        await store.GetAsync(keys.Index.State).ConfigureAwait(false) is { } found
            ? (IndexState.Parser.ParseFrom(found.Value.Span), found)
            : (new IndexState { Positions = { new long[keys.Partitions.Length] } }, null);

    /// <summary>Moves the offset after which the index goes on, and records that.</summary>
    /// <remarks>If the index's shard was restored or recovered since the state was stored, the following offsets may
    /// have been given to events that are now lost. The index then goes on from the shard's revision, which is above
    /// them all, so that a projection that has kept such an offset cannot skip the new events.</remarks>
    public static void JumpIfRestored(IndexState state, Found? stored)
    {
        if (stored?.Mark is { Revision.Value: var newest } && newest - stored.Revision.Value >= RevisionJumpMin
            && newest > state.LastOffset)
        {
            state.Jumps.Add(new OffsetJump { From = state.LastOffset, To = state.LastOffset = newest });
            if (state.Jumps.Count > JumpsMax)
            {
                state.Jumps.RemoveAt(0);
            }
        }
    }

    /// <summary>Waits until the index has everything that was acknowledged before this call.</summary>
    /// <param name="interest">Null if the caller is in no hurry.</param>
    public static async Task<IndexState> CurrentAsync(
        StoreCalls store, JournalKeys keys, IndexInterest? interest = null)
    {
        var tips = await TipsAsync(store, keys).ConfigureAwait(false);
        return await UntilAsync(
            store, keys, state => tips.Zip(state.Positions).All(one => one.Second > one.First), interest)
            .ConfigureAwait(false);
    }

    /// <inheritdoc cref="CurrentAsync" path="/param"/>
    public static async Task<IndexState> UntilAsync(
        StoreCalls store, JournalKeys keys, Func<IndexState, bool> isReached, IndexInterest? interest)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(store.Cancellation);
        var changed = new ChangeSignal(
            store with { Cancellation = patience.Token }, KeyRange.Only(keys.Index.State), () => interest?.Show());
        while (true)
        {
            var (state, _) = await StateAsync(store, keys).ConfigureAwait(false);
            if (isReached(state))
            {
                return state;
            }

            try
            {
                // An index that is catching up may take as long as it needs.
                patience.CancelAfter(store.Timeout == TimeSpan.MaxValue ? Timeout.InfiniteTimeSpan : store.Timeout);
                await changed.WaitAsync().ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!store.Cancellation.IsCancellationRequested)
            {
                throw new KvPersistenceException(
                    $"The index of events has not advanced for {store.Timeout.TotalSeconds} s. "
                    + "It waits while one of the journal's shards is unavailable or the disks are full.");
            }
        }
    }
}
