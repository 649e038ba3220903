using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Core.Wire;
using ShardedKv.Http.Json;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Snapshots;

namespace ShardedKv.Node.Data;

/// <summary>Turns what is stored of an entity or a collection into the lines of an export.</summary>
internal static class Exports
{
    public static async IAsyncEnumerable<ExportLine> OfEntityAsync(DataCall call)
    {
        var (journal, entity, _) = await JournalPages.EntityAsync(call).ConfigureAwait(false);
        await foreach (var line in OfEntityAsync(journal, entity).ConfigureAwait(false))
        {
            yield return line;
        }
    }

    /// <summary>The events end where they did when the export began.</summary>
    public static async IAsyncEnumerable<ExportLine> OfEntityAsync(JournalBrowser journal, EntityKeys entity)
    {
        var (store, keys) = (journal.Store, journal.Keys);
        var oldest = new Scan(entity.Events.All) { Content = ScanContent.Keys };
        var oldestBefore = await store.FirstAsync(oldest).ConfigureAwait(false);
        var highest = await store.GetNumberAsync(entity.Head).ConfigureAwait(false) ?? 0;
        var isSeparate = await store.GetAsync(keys.Index.Separate).ConfigureAwait(false) is not null;
        var partitions = keys.Partitions.Length;
        yield return new() { Entity = new(ExportLine.Format, keys.Name, entity.Id, highest, partitions, isSeparate) };

        var (reached, hasHole) = (0L, false);
        await foreach (var line in RecordsAsync(store, entity, highest).ConfigureAwait(false))
        {
            hasHole |= line.Event?.SequenceNr > reached + 1;
            reached = Math.Max(reached, (line.Event ?? line.Snapshot)!.SequenceNr);
            yield return line;
        }

        // The actor may have saved a snapshot, and deleted events, after the snapshots were read.
        yield return (hasHole || reached < highest)
            && oldestBefore != await store.FirstAsync(oldest).ConfigureAwait(false)
            ? throw DataCall.Refused("The actor has deleted events during the export. Run it again.")
            : ExportLine.Last;
    }

    /// <summary>An entity's snapshots, and then its events, each in the order of their numbers.</summary>
    public static IAsyncEnumerable<ExportLine> RecordsAsync(StoreCalls store, EntityKeys entity, long highest) =>
        new SnapshotRows(store, entity).AllAsync().Select(LineOf)
            .Concat(EventRows.ReadAsync(store, entity, 1, highest).SelectMany(events => events.Select(LineOf)));

    public static async IAsyncEnumerable<ExportLine> OfCollectionAsync(DataCall call)
    {
        var (store, definition) = await call.CollectionAsync().ConfigureAwait(false);
        yield return HeaderOf(
            store.Name, definition, await CollectionRepairs.CountAsync(call, store).ConfigureAwait(false));
        await foreach (var row in store.ValuesAsync(new Scan(store.Keys.Values), call.Cancellation)
            .ConfigureAwait(false))
        {
            yield return LineOf(definition, row.Id, row.Stored);
        }

        yield return ExportLine.Last;
    }

    public static ExportLine HeaderOf(string name, StoredCollection definition, long? count) => new()
    {
        Collection = new(
            ExportLine.Format,
            name,
            [.. definition.Indexes.Select(index => new ExportedIndex(index.Name, index.Kind, index.IsComplete))],
            count),
    };

    public static ExportLine LineOf(StoredCollection definition, Key id, StoredValue stored)
    {
        var fields = (from index in definition.Indexes
                      let known = stored.FieldsIn(definition, index, id)
                      where known is not null
                      select (index.Name, known.Select(field => new Base64Bytes(field.Memory)).ToArray()))
                          .ToDictionary();
        var value = new ExportedValue(TextKeys.TextOf(id)) { Bytes = stored.Payload };
        var indexed = fields.Count == 0 ? null : new ExportedFields(fields, ChecksumOf(value, fields));
        return new() { Value = value with { Index = indexed } };
    }

    public static uint ChecksumOf(ExportedValue value, Dictionary<string, Base64Bytes[]> fields) => Crc32C.Of(
    [
        .. Encoding.UTF8.GetBytes($"{value.Id}\n"),
        .. value.Bytes.Span,
        .. fields.OrderBy(index => index.Key, StringComparer.Ordinal).SelectMany(index => Encoding.UTF8.GetBytes(
            $"\n{index.Key}:{string.Join(',', (index.Value ?? []).Select(one => Convert.ToHexString((one?.Bytes ?? default).Span)))}")),
    ]);

    private static ExportLine LineOf(StoredSnapshot one) => new()
    {
        Snapshot = new(one.SequenceNr, PayloadText.TimeOf(one.Timestamp), one.Type.SerializerId, one.Type.Manifest)
        {
            Bytes = one.Bytes,
        },
    };

    private static ExportLine LineOf(NumberedEvent numbered)
    {
        var (number, stored) = numbered;
        return new()
        {
            Event = new(number, PayloadText.TimeOf(stored.Timestamp), stored.Type.SerializerId, stored.Type.Manifest)
            {
                AdapterManifest = stored.AdapterManifest.Length > 0 ? stored.AdapterManifest : null,
                Writer = stored.Writer,
                Tags = stored.Tags.Count > 0 ? [.. stored.Tags] : null,
                Bytes = stored.Payload.Memory,
            },
        };
    }
}
