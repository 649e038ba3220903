using ShardedKv.Backups;
using ShardedKv.Backups.Points;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Node.Data;

/// <summary>Exports an entity or a collection from a backup. So restoring one is an import, with the same checks and
/// questions, and needs no way of its own into the store.</summary>
/// <param name="read">Is told the number of the backup's rows that have been read.</param>
/// <param name="reserve">Is told how many bytes are held.</param>
internal sealed class BackupExports(
    StoredBackup backup, Action<long> read, Func<long, ValueTask> reserve, CancellationToken cancellation) : IKvStore
{
    /// <summary>An entity is held in memory, because the parts of its large values are spread over the backup.
    /// </summary>
    private const int EntityBytesMax = 256 << 20;

    /// <summary>What a row takes in memory besides its key and value.</summary>
    private const int RowBytes = 128;

    private readonly SortedDictionary<Key, byte[]> _held = [];
    private List<Key> _ordered = [];
    private long _heldBytes;

    /// <summary>The restore point's id; null for a single backup.</summary>
    public string? Point => backup.Point;

    /// <summary>As a message names it after "the".</summary>
    public string Name => $"{backup.Name} of {PointChoice.Text(backup.Taken)}";

    private int[] AllShards => [.. backup.Shards.Keys.Order()];

    public async IAsyncEnumerable<ExportLine> OfCollectionAsync(string name)
    {
        var keys = new CollectionKeys(TextKeys.Of(name));
        var definition = await RowsAsync(ShardsOf(keys.Definition(0)), key => key == keys.Definition(0))
            .Select(row => StoredCollection.Decode(row.Value.ToArray())).LastOrDefaultAsync().ConfigureAwait(false);
        yield return definition is { IsDropped: false }
            ? Exports.HeaderOf(name, definition, count: null)
            : throw Lacks($"collection named {DataCall.Quoted(name)}");

        // With a hash tag in the name, all values are in one shard.
        var isTagged = ShardKeyOf(keys.Value("a"u8)) == ShardKeyOf(keys.Value("b"u8));
        var (values, start) = (keys.Values, new KeyPrefix(keys.Value([])));
        await foreach (var row in RowsAsync(isTagged ? ShardsOf(keys.Value("a"u8)) : AllShards, values.Contains)
            .ConfigureAwait(false))
        {
            // The row is copied, because it would keep its whole block in memory.
            yield return Exports.LineOf(definition, start.Remove(row.Key), StoredValue.Decode(row.Value.ToArray())!);
        }

        yield return ExportLine.Last;
    }

    public async IAsyncEnumerable<ExportLine> OfEntityAsync(string name, string id)
    {
        var store = new StoreCalls(this, TimeSpan.MaxValue, cancellation);
        var index = new JournalKeys(name, 0).Index;
        await HoldAsync(ShardsOf(index.Layout), key => key == index.Layout || key == index.Separate)
            .ConfigureAwait(false);
        var journal = await JournalBrowser.OpenAsync(store, name).ConfigureAwait(false)
            ?? throw Lacks($"journal named '{name}'");
        var entity = journal.Keys.Of(id);
        var (events, snapshots, shard) = (entity.Events.All, entity.Snapshots.All, ShardsOf(entity.Head));
        var kept = entity.Partition.KeptRows;
        bool HasEvents(Key key) => events.Contains(key) || (kept.Contains(key) && entity.Partition.IdOfEventRow(key) == id);
        await HoldAsync(shard, key => key == entity.Head || HasEvents(key) || snapshots.Contains(key))
            .ConfigureAwait(false);
        if (!_held.ContainsKey(entity.Head))
        {
            throw Lacks($"persistence ID {DataCall.Quoted(id)} in the journal '{name}'");
        }

        var blobs = _held.Select(row => HasEvents(row.Key) ? EventRow.Parser.ParseFrom(row.Value).Blob
                : snapshots.Contains(row.Key) ? SnapshotRow.Parser.ParseFrom(row.Value).Blob : null)
            .Where(blob => blob is { IsEmpty: false }).Select(blob => entity.Partition.Blob(blob!.Span)).ToHashSet();
        await HoldAsync(blobs.Count > 0 ? shard : [], blobs.Contains).ConfigureAwait(false);
        var large = blobs.Select(blob => ObjectHead.Of(_held.GetValueOrDefault(blob))?.Id).OfType<Guid>().ToHashSet();
        await HoldAsync(
            large.Count > 0 ? AllShards : [], key => ObjectKeys.IsPart(key) && large.Contains(ObjectKeys.IdOf(key)))
            .ConfigureAwait(false);
        await foreach (var line in Exports.OfEntityAsync(journal, entity).ConfigureAwait(false))
        {
            yield return line;
        }
    }

    /// <summary>Serves the rows that are held, so that the code which exports from a cluster can read them.</summary>
    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
        Task.FromResult<KvReply>(request switch
        {
            Scan scan => PageOf(scan),
            Get => ValueOf(request.Key),
            GetMany many => new ManyAnswered([.. many.Keys.Select(ValueOf)]),
            _ => throw new InvalidOperationException($"A backup cannot answer a {request.Type.Name} request."),
        });

    private KvReply ValueOf(Key key) => _held.TryGetValue(key, out var value) ? new Found(value, default) : new NotFound();

    private RoutingKey ShardKeyOf(Key key) => RoutingKey.Of(key.Span, backup.Configuration.Limits.Hashing);

    private int[] ShardsOf(Key key) => ShardKeyOf(key).Value is var hash
        ? [.. backup.Configuration.Shards.Where(one => one.First <= hash && hash < one.End).Select(one => one.Shard)]
        : [];

    private Security.RefusalException Lacks(string what) =>
        DataCall.Missing($"The {Name} has no {what}. Check the name, or choose another backup.");

    /// <summary>Each shard is read to its end, where its checksum is.</summary>
    private IAsyncEnumerable<BackupRow> RowsAsync(int[] shards, Func<Key, bool> isWanted) => shards.ToAsyncEnumerable()
        .SelectMany(shard => backup.ReadAsync(shard, cancellation))
        .SelectMany(block =>
        {
            read(block.Length);
            return block.Where(row => isWanted(row.Key));
        });

    private async Task HoldAsync(int[] shards, Func<Key, bool> isWanted)
    {
        await foreach (var row in RowsAsync(shards, isWanted).ConfigureAwait(false))
        {
            await reserve((_heldBytes += RowBytes + row.Key.Span.Length + row.Value.Length) <= EntityBytesMax
                ? _heldBytes
                : throw DataCall.Refused(
                    $"The entity has more than {EntityBytesMax >> 20} MiB. Restore the whole backup into a new "
                    + "cluster, and export it from there.")).ConfigureAwait(false);
            _held[Key.Of(row.Key.Span.ToArray())] = row.Value.ToArray();
        }

        _ordered = [.. _held.Keys];
    }

    private Scanned PageOf(Scan scan)
    {
        var (first, end) = (PlaceOf(scan.Range.From!.Value), PlaceOf(scan.Range.To!.Value));
        if (scan.After is { } after)
        {
            (first, end) = scan.Descending ? (first, PlaceOf(after)) : (PlaceOf(after) + 1, end);
        }

        var count = Math.Clamp(end - first, 0, scan.Limit);
        ScannedRow[] rows =
        [
            .. Enumerable.Range(0, count).Select(at => _ordered[scan.Descending ? end - 1 - at : first + at])
                .Select(key => new ScannedRow(key, default, _held[key])),
        ];
        return new([.. rows], count, count < end - first ? rows[^1].Key : null);

        int PlaceOf(Key key) => _ordered.BinarySearch(key) is var place and >= 0 ? place : ~_ordered.BinarySearch(key);
    }
}
