using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Core.Wire;
using ShardedKv.Http.Json;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Deletions;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Snapshots;
using ShardedKv.Persistence.Writes;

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
        var head = await HeadAsync().ConfigureAwait(false);
        var highest = head is { IsHeld: true } ? throw DataCall.Refused(Refusals.Held(entity.Id).Message) : head?.Highest ?? 0;
        var isSeparate = await store.GetAsync(keys.Index.Separate).ConfigureAwait(false) is not null;
        var partitions = keys.Partitions.Length;
        yield return new() { Entity = new(ExportLine.Format, keys.Name, entity.Id, highest, partitions, isSeparate) };

        // The actor may save a snapshot, and delete events, at any time. That leaves a hole before the first event that
        // is not deleted, after the last one, or between two.
        var (covered, reached, hasHole) = (0L, (long?)null, false);
        await foreach (var line in RecordsAsync(store, entity, highest, new(store, keys)).ConfigureAwait(false))
        {
            covered = line.Snapshot?.SequenceNr ?? covered;
            if (line.Event is { IsDeleted: null, SequenceNr: var number })
            {
                (hasHole, reached) = (hasHole || number > (reached ?? covered) + 1, number);
            }

            yield return line;
        }

        var hasDeleted = (hasHole || (reached ?? covered) < highest)
            && oldestBefore != await store.FirstAsync(oldest).ConfigureAwait(false);
        yield return hasDeleted ? throw DataCall.Refused("The actor has deleted events during the export. Run it again.")
            : (await HeadAsync().ConfigureAwait(false))?.Life != head?.Life
                ? throw DataCall.Refused("The entity was erased or replaced during the export. Run it again.")
            : ExportLine.Last;

        async Task<EntityHead?> HeadAsync() =>
            await store.GetAsync(entity.Head).ConfigureAwait(false) is { } found ? EntityHead.Decode(found.Value.Span) : null;
    }

    /// <summary>An entity's snapshots, and then its events, each in the order of their numbers.</summary>
    /// <param name="kept">Null leaves out the deleted events that are kept.</param>
    public static async IAsyncEnumerable<ExportLine> RecordsAsync(
        StoreCalls store, EntityKeys entity, long highest, KeptEvents? kept = null)
    {
        await foreach (var snapshot in new SnapshotRows(store, entity).AllAsync().ConfigureAwait(false))
        {
            yield return LineOf(snapshot);
        }

        // Events only move from the others to the kept ones, so those are listed after the first of the others.
        var events = EventRows.ReadAsync(store, entity, 1, highest).SelectMany(page => page).GetAsyncEnumerator();
        await using var disposing = events.ConfigureAwait(false);
        var hasMore = await events.MoveNextAsync().ConfigureAwait(false);
        if (kept is not null && (hasMore ? events.Current.SequenceNr : highest + 1) is > 1 and var first)
        {
            var rows = await kept.FindAsync(entity.Partition, [entity.Id]).ConfigureAwait(false);
            await foreach (var one in kept.ReadAsync(entity, rows[entity.Id], before: first).ConfigureAwait(false))
            {
                yield return LineOf(one, isDeleted: true);
            }
        }

        for (; hasMore; hasMore = await events.MoveNextAsync().ConfigureAwait(false))
        {
            yield return LineOf(events.Current, isDeleted: false);
        }
    }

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
        var known = from index in definition.Indexes
                    let fields = stored.FieldsIn(definition, index, id)
                    where fields is not null
                    select new IndexFields(index, fields);
        return new() { Value = WithFields(new(TextKeys.TextOf(id)) { Bytes = stored.Payload }, known) };
    }

    public static ExportedValue WithFields(ExportedValue value, IEnumerable<IndexFields> known)
    {
        var fields = known.ToDictionary(
            one => one.Index.Name, one => one.Fields.Select(field => new Base64Bytes(field.Memory)).ToArray());
        return value with { Index = fields.Count == 0 ? null : new(fields, ChecksumOf(value, fields)) };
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

    private static ExportLine LineOf(NumberedEvent numbered, bool isDeleted)
    {
        var (number, stored) = numbered;
        return new()
        {
            Event = new(number, PayloadText.TimeOf(stored.Timestamp), stored.Type.SerializerId, stored.Type.Manifest)
            {
                AdapterManifest = stored.AdapterManifest.Length > 0 ? stored.AdapterManifest : null,
                Writer = stored.Writer,
                Tags = stored.Tags.Count > 0 ? [.. stored.Tags] : null,
                IsDeleted = isDeleted ? true : null,
                Bytes = stored.Payload.Memory,
            },
        };
    }
}
