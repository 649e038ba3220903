using System.Globalization;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Deletions;

/// <summary>Which of an entity's kept rows is meant.</summary>
internal readonly record struct KeptPlace(long Last, long Stamp);

/// <summary>The deleted events that a journal keeps for its projections: whether it wants them, and how they go.
/// </summary>
/// <remarks>Any number of processes may drop rows at once, because each drop compares the rows that it counts.
/// </remarks>
internal sealed record KeptEvents(StoreCalls Store, JournalKeys Keys)
{
    public const long DefaultBytesMax = 1L << 30;

    /// <summary>A row takes up to six of a transaction's comparisons and operations.</summary>
    private const int RowsAtOnce = 150;

    /// <summary>So many of the longest rows fit into a reply.</summary>
    private const int ReadAtOnce = GetMany.ReadBytesMax / StoreLimits.ValueBytesCeiling;

    public async Task<KeepPolicy> PolicyAsync() =>
        PolicyIn(await Store.GetAsync(Keys.Index.KeepPolicy).ConfigureAwait(false));

    /// <summary>Stores what this member's settings say. What they leave out stays, so that a tool or an older version
    /// of the application cannot drop a journal's history by its defaults.</summary>
    public async Task ConfigureAsync(JournalSettings settings)
    {
        while (settings.KeepsDeletedEvents is not null || settings.KeptBytesMax is not null)
        {
            var found = await Store.GetAsync(Keys.Index.KeepPolicy).ConfigureAwait(false);
            var stored = PolicyIn(found);
            var wanted = new KeepPolicy(stored)
            {
                KeepsAlways = settings.KeepsDeletedEvents ?? stored.KeepsAlways,
                BytesMax = settings.KeptBytesMax ?? stored.BytesMax,
            };
            if (wanted.Equals(stored))
            {
                return;
            }

            await Store.CommitAsync(
                [StoreCalls.Unchanged(Keys.Index.KeepPolicy, found?.Revision)],
                [new Put(Keys.Index.KeepPolicy, wanted.ToByteArray())]).ConfigureAwait(false);
        }
    }

    /// <param name="hasProjection">This process has started a projection, which may not be stored yet.</param>
    /// <returns>How many bytes the journal may keep; null if it keeps no deleted events now.</returns>
    public async Task<long?> RoomAsync(bool hasProjection)
    {
        var policy = await PolicyAsync().ConfigureAwait(false);
        var isWanted = hasProjection || policy.KeepsAlways
            || await Store.FirstAsync(new Scan(ProjectionKeys.ListOf(Keys.Name))).ConfigureAwait(false) is not null;
        return isWanted ? BytesMaxOf(policy) : null;
    }

    public static long BytesMaxOf(KeepPolicy policy) => policy.BytesMax > 0 ? policy.BytesMax : DefaultBytesMax;

    /// <returns>For each partition, how much it keeps, and the revision of the last change.</returns>
    /// <remarks>A partition that does not answer counts as empty, so that it holds up no deletion in another.</remarks>
    public async Task<(long Bytes, Revision Revision)[]> SizesAsync()
    {
        var get = new GetMany([.. Keys.Partitions.Select(partition => partition.KeptBytes)]) { NeedsNoSnapshot = true };
        var reply = await Store.Store.AskAsync(get, TimeSpan.FromSeconds(2), Store.Cancellation).ConfigureAwait(false);
        return
        [
            .. ((reply as ManyAnswered)?.Replies ?? Enumerable.Repeat(reply, get.Keys.Length)).Select(one =>
                one is Found found
                    ? (long.Parse(found.Value.Span, CultureInfo.InvariantCulture), found.Revision)
                    : default),
        ];
    }

    /// <summary>Lists the rows that some persistence IDs have in a partition.</summary>
    public async Task<ILookup<string, KeptPlace>> FindAsync(PartitionKeys partition, HashSet<string> ids) => await Store
        .PagesAsync(new Scan(partition.KeptRows) { Content = ScanContent.Keys })
        .SelectMany(rows => rows.Select(row => (Id: partition.IdOfEventRow(row.Key), row.Key)))
        .Where(row => ids.Contains(row.Id))
        .ToLookupAsync(row => row.Id, row => new KeptPlace(NumberedKeys.NumberOf(row.Key), partition.StampOfKeptRow(row.Key)))
        .ConfigureAwait(false);

    /// <summary>Yields the events of rows in the order of their numbers, and leaves out the rows that have gone.
    /// </summary>
    /// <param name="before">The number of the first event that is not deleted. A kept row can have that too.</param>
    public async IAsyncEnumerable<NumberedEvent> ReadAsync(EntityKeys entity, IEnumerable<KeptPlace> rows, long before)
    {
        foreach (var some in rows.OrderBy(row => row.Last).Select(row => entity.Kept(row.Stamp, row.Last)).Chunk(ReadAtOnce))
        {
            foreach (var (key, found) in some.Zip(await Store.GetManyAsync([.. some]).ConfigureAwait(false)))
            {
                var events = found is null ? [] : await EventRows
                    .EventsOfAsync(Store, entity.Partition, key, EventRow.Parser.ParseFrom(found.Value.Span))
                    .ConfigureAwait(false);
                foreach (var one in events.Where(one => one.SequenceNr < before))
                {
                    yield return one;
                }
            }
        }
    }

    /// <summary>Drops the oldest rows of the fullest partitions until the journal is within its limit.</summary>
    public async Task LimitAsync(long bytesMax)
    {
        while (await SizesAsync().ConfigureAwait(false) is var sizes
            && sizes.Sum(size => size.Bytes) - bytesMax is > 0 and var excess)
        {
            var (number, (_, revision)) = sizes.Index().MaxBy(size => size.Item.Bytes);
            var partition = Keys.Partitions[number];
            var oldest = await PagesAsync(partition).FirstOrDefaultAsync(page => page.Length > 0).ConfigureAwait(false);
            await (oldest is null
                ? ResetAsync(partition, revision)
                : DropAsync(
                    partition, [.. oldest.TakeWhile(one => (excess -= one.Row.KeptBytes) > -one.Row.KeptBytes)]))
                .ConfigureAwait(false);
        }
    }

    /// <summary>Drops a partition's rows that meet a condition.</summary>
    public async Task DropWhereAsync(PartitionKeys partition, Func<ScannedRow, bool> isDone)
    {
        for (var hasMissed = true; hasMissed;)
        {
            hasMissed = false;
            await foreach (var page in PagesAsync(partition).ConfigureAwait(false))
            {
                hasMissed |= !await DropAsync(partition, Array.FindAll(page, one => isDone(one.Stored)))
                    .ConfigureAwait(false);
            }
        }
    }

    /// <summary>Drops all rows of a partition with nothing but deletes, which is all that a full disk takes.</summary>
    public async Task DropAllAsync(PartitionKeys partition)
    {
        if (await Store.GetAsync(partition.KeptBytes).ConfigureAwait(false) is not { } counter)
        {
            return;
        }

        await foreach (var page in PagesAsync(partition).Where(page => page.Length > 0).ConfigureAwait(false))
        {
            await Store.CommitAsync([], DeletesOf(partition, page)).ConfigureAwait(false);
        }

        await ResetAsync(partition, counter.Revision).ConfigureAwait(false);
    }

    private static KeepPolicy PolicyIn(Found? found) =>
        found is null ? new() : KeepPolicy.Parser.ParseFrom(found.Value.Span);

    private static IEnumerable<KvRequest> DeletesOf(PartitionKeys partition, KeptRow[] rows) => rows
        .Select(one => one.Stored.Key)
        .Concat(rows.Where(one => one.Row.HasBlob).Select(one => partition.Blob(one.Row.Blob.Span)))
        .Select(key => new Delete(key));

    /// <summary>Clears the counter of a partition without rows, unless it has changed since that was seen.</summary>
    private Task<bool> ResetAsync(PartitionKeys partition, Revision counter) =>
        Store.CommitAsync([StoreCalls.Unchanged(partition.KeptBytes, counter)], [new Delete(partition.KeptBytes)]);

    private IAsyncEnumerable<KeptRow[]> PagesAsync(PartitionKeys partition) => Store
        .PagesAsync(new Scan(partition.KeptRows) { Limit = RowsAtOnce })
        .Select(rows => rows.Select(row => new KeptRow(row, EventRow.Parser.ParseFrom(row.Value.Span))).ToArray());

    /// <returns>False if another process has changed one of them meanwhile, and nothing was dropped.</returns>
    private async Task<bool> DropAsync(PartitionKeys partition, KeptRow[] rows)
    {
        if (rows.Length == 0)
        {
            return true;
        }

        var marks = await Task.WhenAll(rows.GroupBy(one => partition.IdOfEventRow(one.Stored.Key)).Select(
            ofId => MarkAsync(Keys.Of(ofId.Key), ofId.Max(one => NumberedKeys.NumberOf(one.Stored.Key)))))
            .ConfigureAwait(false);
        return await Store.CommitAsync(
            [
                .. rows.Select(one => StoreCalls.Unchanged(one.Stored.Key, one.Stored.Revision)),
                .. marks.SelectMany(mark => mark.Comparisons),
            ],
            [
                .. DeletesOf(partition, rows),
                .. marks.SelectMany(mark => mark.Writes),
                new Increment(partition.KeptBytes, -rows.Sum(one => one.Row.KeptBytes)),
                new Put(partition.LastDeletion, default),
            ]).ConfigureAwait(false);
    }

    /// <summary>Raises an ID's <see cref="EntityKeys.DeletedTo"/>, so that the index is cleaned. It stays if an event
    /// up to that number is alive: a row may be only shortened, or the ID erased and used again.</summary>
    private async Task<(Compare[] Comparisons, KvRequest[] Writes)> MarkAsync(EntityKeys entity, long to)
    {
        var found = await Store.GetManyAsync([entity.Head, entity.DeletedTo]).ConfigureAwait(false);
        var (head, deleted) = (NumberIn(found[0]), NumberIn(found[1]));
        var alive = new Scan(entity.Events.Between(deleted + 1, to)) { Content = ScanContent.Keys };
        return head < to || deleted >= to || await Store.FirstAsync(alive).ConfigureAwait(false) is not null
            ? ([], [])
            : ([new(entity.Head, new IfPresent()), StoreCalls.Unchanged(entity.DeletedTo, found[1]?.Revision)],
                [new Put(entity.DeletedTo, JournalKeys.BytesOf(to))]);

        static long NumberIn(Found? found) => found is null ? 0 : JournalKeys.NumberOf(found.Value.Span);
    }

    private sealed record KeptRow(ScannedRow Stored, EventRow Row);
}
