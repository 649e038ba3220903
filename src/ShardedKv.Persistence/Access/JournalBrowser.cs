using System.Text;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Projections;

namespace ShardedKv.Persistence.Access;

/// <summary>Reads a journal without an actor system, and so without deserializing its events.</summary>
internal sealed class JournalBrowser(StoreCalls store, JournalKeys keys, string journal)
{
    private static readonly Comparer<byte[]> ByBytes =
        Comparer<byte[]>.Create(static (one, other) => one.AsSpan().SequenceCompareTo(other));

    public StoreCalls Store => store;

    public JournalKeys Keys => keys;

    /// <returns>Null if the store has no journal of this name.</returns>
    public static async Task<JournalBrowser?> OpenAsync(StoreCalls store, string name) =>
        await JournalLayout.ReadAsync(store, new JournalKeys(name, partitions: 0).Index).ConfigureAwait(false) is { } layout
            ? new JournalBrowser(store, new JournalKeys(name, layout.Partitions), name)
            : null;

    public async IAsyncEnumerable<KvProjectionStatus> ProjectionsAsync(string? after)
    {
        var names = ProjectionRows.NamesAsync(store, journal).Where(name => string.CompareOrdinal(name, after) > 0);
        await foreach (var name in names.ConfigureAwait(false))
        {
            var rows = new ProjectionRows(store, new ProjectionKeys(journal, name));
            if (await rows.ReadAsync().ConfigureAwait(false) is { } stored)
            {
                yield return await rows.StatusAsync(name, stored, keys).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Yields the persistence IDs with their highest sequence numbers, in the order of their bytes.</summary>
    public async IAsyncEnumerable<(string Id, long Highest)> IdsAsync(string prefix)
    {
        var next = new PriorityQueue<IAsyncEnumerator<(string Id, long Highest)>, byte[]>(ByBytes);
        foreach (var partition in keys.Partitions)
        {
            var heads = new Scan(partition.Heads(prefix));
            await AdvanceAsync(IdsAsync(partition, heads).GetAsyncEnumerator()).ConfigureAwait(false);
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
                next.Enqueue(ids, Encoding.UTF8.GetBytes(ids.Current.Id));
            }
        }
    }

    /// <returns>Null if the journal does not know the ID.</returns>
    /// <exception cref="ArgumentException">The ID is not valid.</exception>
    public Task<long?> HighestAsync(string id) => store.GetNumberAsync(keys.Of(id).Head);

    public IAsyncEnumerable<List<NumberedEvent>> EventsAsync(string id, long from, long to, long max) =>
        EventRows.ReadAsync(store, keys.Of(id), from, to, max);

    /// <summary>The first persistence IDs after one, in the order of their bytes.</summary>
    /// <param name="after">Null begins with the first.</param>
    public async Task<List<(string Id, long Highest)>> IdPageAsync(string prefix, string? after, int count)
    {
        var first = new List<(string Id, long Highest)>();
        foreach (var partition in keys.Partitions)
        {
            var scan = new Scan(partition.Heads(prefix))
            {
                After = after is null ? null : partition.Head(Encoding.UTF8.GetBytes(after)),
                Limit = count,
            };
            var found = await IdsAsync(partition, scan).Take(count).ToListAsync().ConfigureAwait(false);
            first = [.. first.Concat(found).OrderBy(head => Encoding.UTF8.GetBytes(head.Id), ByBytes).Take(count)];
        }

        return first;
    }

    /// <summary>Events from one page of rows. Unlike <see cref="EventsAsync"/>, it neither reads ahead nor downloads
    /// large values, so its memory is bounded.</summary>
    /// <returns>A row that is a large value has only its last number, and no event. Empty at the end.</returns>
    public async Task<List<(long SequenceNr, StoredEvent? Event)>> EventPageAsync(string id, long from, int count)
    {
        var scan = new Scan(keys.Of(id).Events.Between(from)) { Limit = count };
        await foreach (var rows in store.PagesAsync(scan).ConfigureAwait(false))
        {
            if (!rows.IsEmpty)
            {
                return [.. rows.SelectMany(EventsIn).Where(one => one.SequenceNr >= from).Take(count)];
            }
        }

        return [];
    }

    private static IEnumerable<(long SequenceNr, StoredEvent? Event)> EventsIn(ScannedRow stored) =>
        EventRow.Parser.ParseFrom(stored.Value.Span) is { HasBlob: false } row
            ? EventRows.Numbered(row.Inline, stored.Key).Select(one => (one.SequenceNr, (StoredEvent?)one.Event))
            : [(NumberedKeys.NumberOf(stored.Key), null)];

    private async IAsyncEnumerable<(string Id, long Highest)> IdsAsync(PartitionKeys partition, Scan scan)
    {
        await foreach (var rows in store.PagesAsync(scan).ConfigureAwait(false))
        {
            foreach (var row in rows)
            {
                yield return (partition.IdOfHead(row.Key), JournalKeys.NumberOf(row.Value.Span));
            }
        }
    }
}
