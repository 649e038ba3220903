using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

/// <summary>Reads a journal without an actor system, and so without deserializing its events.</summary>
internal sealed class JournalBrowser(StoreCalls store, JournalKeys keys)
{
    /// <returns>Null if the store has no journal of this name.</returns>
    public static async Task<JournalBrowser?> OpenAsync(StoreCalls store, string name) =>
        await JournalLayout.ReadAsync(store, new JournalKeys(name, partitions: 0).Index).ConfigureAwait(false) is { } layout
            ? new JournalBrowser(store, new JournalKeys(name, layout.Partitions))
            : null;

    /// <summary>Yields the persistence IDs with their highest sequence numbers, in the order of their bytes.</summary>
    public async IAsyncEnumerable<(string Id, long Highest)> IdsAsync(string prefix)
    {
        var next = new PriorityQueue<IAsyncEnumerator<(string Id, long Highest)>, byte[]>(
            Comparer<byte[]>.Create(static (one, other) => one.AsSpan().SequenceCompareTo(other)));
        foreach (var partition in keys.Partitions)
        {
            await AdvanceAsync(IdsAsync(partition, prefix).GetAsyncEnumerator()).ConfigureAwait(false);
        }

        while (next.TryDequeue(out var ids, out _))
        {
            yield return ids.Current;
            await AdvanceAsync(ids).ConfigureAwait(false);
        }

        async Task AdvanceAsync(IAsyncEnumerator<(string Id, long Highest)> ids)
        {
            if (await ids.MoveNextAsync().ConfigureAwait(false))
            {
                next.Enqueue(ids, System.Text.Encoding.UTF8.GetBytes(ids.Current.Id));
            }
        }
    }

    /// <returns>Null if the journal does not know the ID.</returns>
    /// <exception cref="ArgumentException">The ID is not valid.</exception>
    public Task<long?> HighestAsync(string id) => store.GetNumberAsync(keys.Of(id).Head);

    public IAsyncEnumerable<List<NumberedEvent>> EventsAsync(string id, long from, long to, long max) =>
        EventRows.ReadAsync(store, keys.Of(id), from, to, max);

    private async IAsyncEnumerable<(string Id, long Highest)> IdsAsync(PartitionKeys partition, string prefix)
    {
        await foreach (var rows in store.PagesAsync(new Scan(partition.Heads(prefix))).ConfigureAwait(false))
        {
            foreach (var row in rows)
            {
                yield return (partition.IdOfHead(row.Key), JournalKeys.NumberOf(row.Value.Span));
            }
        }
    }
}
