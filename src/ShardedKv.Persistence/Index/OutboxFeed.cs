using System.Collections.Immutable;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>An outbox row that waits for the index. It stays encoded, because the objects of all waiting events would
/// make each garbage collection longer.</summary>
/// <param name="Encoded">An <see cref="OutboxRow"/>.</param>
/// <param name="Key">Null if the row was reconstructed, and is not stored.</param>
internal sealed record OutboxItem(long Revision, ReadOnlyMemory<byte> Encoded, Key? Key)
{
    public OutboxItem(long revision, OutboxRow reconstructed)
        : this(revision, reconstructed.ToByteArray(), null)
    {
    }

    public long Stamp { get; } =
        new WireReader(Encoded) is var row && row.TrySeek(OutboxRow.StampFieldNumber, out var type)
            ? row.ReadFixed64(type)
            : 0;
}

/// <param name="Through">Every outbox row up to this revision has now been delivered.</param>
internal sealed record OutboxPage(IReadOnlyList<OutboxItem> Items, long Through)
{
    /// <summary>Rows that were in the index before the feed began, and have not been deleted yet.</summary>
    public IReadOnlyList<Key> Leftovers { get; init; } = [];
}

/// <summary>Delivers the rows of one partition's outbox in the order of their revisions, each once.</summary>
/// <remarks>It lists the outbox only at its start, and when it has fallen behind the shard's history of changes. The
/// rest comes from a watch, because every listing would have to pass over all recently deleted rows.</remarks>
/// <param name="indexed">The revision up to which the outbox is in the index already.</param>
internal sealed class OutboxFeed(StoreCalls store, JournalKeys keys, PartitionKeys partition, long indexed)
{
    /// <summary>The most keys that one listing keeps. A longer outbox is listed again for the next ones.</summary>
    private const int ListedKeysMax = 20_000;

    private const int RowsAtOnce = 32;

    private readonly long _indexed = indexed;
    private long _position = indexed;

    public async IAsyncEnumerable<OutboxPage> ReadAsync()
    {
        if (await store.GetNumberAsync(partition.Trimmed).ConfigureAwait(false) is { } trimmed && trimmed > _position)
        {
            var lost = await OutboxRepair.RunAsync(store, keys, partition, _position, trimmed).ConfigureAwait(false);
            yield return Page(lost, trimmed);
        }

        var watch = new Watch(partition.Outbox);
        while (true)
        {
            var news = await store.ExpectAsync<Watched>(watch).ConfigureAwait(false);
            await foreach (var page in ListAsync(RevisionOf(news.Next)).ConfigureAwait(false))
            {
                yield return page;
            }

            while (await store.AskAsync(watch with { From = news.Next }).ConfigureAwait(false) is Watched next)
            {
                news = next;
                var items = news.Changes
                    .Where(change => change.Kind == ChangeKind.Put && change.Revision.Value > _position)
                    .Select(change => ItemOf(change.Key, change.Revision, change.Value));
                yield return Page([.. items], RevisionOf(news.Next));
            }
        }
    }

    private static long RevisionOf(SessionToken token) => token.Marks is [var mark] ? mark.Revision.Value : 0;

    private static OutboxItem ItemOf(Key key, Revision revision, ReadOnlyMemory<byte>? value) => value is { } bytes
        ? new OutboxItem(revision.Value, bytes, key)
        : throw new JobTakenOverException();

    private OutboxPage Page(IReadOnlyList<OutboxItem> items, long through) =>
        new(items, _position = Math.Max(_position, through));

    private async IAsyncEnumerable<OutboxPage> ListAsync(long through)
    {
        for (var isComplete = false; !isComplete;)
        {
            var oldest = new PriorityQueue<ScannedRow, long>();
            isComplete = true;
            var scan = new Scan(partition.Outbox) { Content = ScanContent.Keys, Limit = Scan.LimitMax };
            await foreach (var rows in store.PagesAsync(scan).ConfigureAwait(false))
            {
                foreach (var row in rows.Where(row => row.Revision.Value > _position && row.Revision.Value <= through))
                {
                    oldest.Enqueue(row, -row.Revision.Value);
                    if (oldest.Count > ListedKeysMax)
                    {
                        oldest.Dequeue();
                        isComplete = false;
                    }
                }

                Key[] leftovers = [.. rows.Where(row => row.Revision.Value <= _indexed).Select(row => row.Key)];
                yield return Page([], _position) with { Leftovers = leftovers };
            }

            var listed = oldest.UnorderedItems.Select(entry => entry.Element).OrderBy(row => row.Revision.Value);
            foreach (var rows in listed.Chunk(RowsAtOnce))
            {
                var found = await store.GetManyAsync([.. rows.Select(row => row.Key)]).ConfigureAwait(false);
                ImmutableArray<OutboxItem> items = [.. rows.Zip(found, (row, now) => ItemOf(row.Key, row.Revision, now?.Value))];
                yield return Page(items, items[^1].Revision);
            }
        }

        yield return Page([], through);
    }
}
