using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Tells how far the partitions and the index have got.</summary>
internal static class IndexProgress
{
    /// <returns>The revision of each partition's <see cref="PartitionKeys.Tip"/>, or -1 if it was never written.
    /// </returns>
    public static Task<long[]> TipsAsync(StoreCalls store, JournalKeys keys) => Task.WhenAll(keys.Partitions.Select(
        async partition => (await store.GetAsync(partition.Tip).ConfigureAwait(false))?.Revision.Value ?? -1));

    /// <returns>No revision if the index is still empty.</returns>
    public static async Task<(IndexState State, Revision? Revision)> StateAsync(StoreCalls store, JournalKeys keys) =>
        await store.GetAsync(keys.Index.State).ConfigureAwait(false) is { } found
            ? (IndexState.Parser.ParseFrom(found.Value.Span), found.Revision)
            : (new IndexState { Positions = { new long[keys.Partitions.Length] } }, null);

    /// <summary>Waits until the index has everything that was acknowledged before this call.</summary>
    /// <param name="interest">Null if the caller is in no hurry.</param>
    public static async Task<IndexState> CurrentAsync(
        StoreCalls store, JournalKeys keys, IndexInterest? interest = null)
    {
        var tips = await TipsAsync(store, keys).ConfigureAwait(false);
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(store.Cancellation);
        var changed = new ChangeSignal(
            store with { Cancellation = patience.Token }, KeyRange.Only(keys.Index.State), () => interest?.Show());
        while (true)
        {
            var (state, _) = await StateAsync(store, keys).ConfigureAwait(false);
            if (tips.Zip(state.Positions).All(partition => partition.Second > partition.First))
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
