using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Routes;
using static ShardedKv.Node.Data.DataCall;

namespace ShardedKv.Node.Data;

/// <summary>Puts the values of an import, and leaves out those whose unique field stays taken. In the first pass it
/// only foresees which those are.</summary>
internal sealed class ImportedValues(DataCall call, CollectionStore store, CollectionHeader header)
{
    /// <summary>So many values whose unique field is taken are tried again at the end, when it may be free.</summary>
    private const int DeferredMax = 1_000;

    private const int DeferredBytesMax = 4 << 20;

    private const int DeferredRoundsMax = 20;

    /// <summary>So many values that exchange their unique fields are put in one transaction.</summary>
    private const int ExchangedMax = 16;

    private const int ExchangedBytesMax = 128 << 10;

    /// <summary>So many values that wait for a stored one are foreseen. The import finds any further ones.</summary>
    private const int WaitingMax = 10_000;

    private const int EntriesAtOnce = 128;

    private readonly List<ExportedValue> _deferred = [];
    private readonly List<(string Id, string Owner)> _waiting = [];

    /// <summary>A stored value that has the unique field of one that was left out.</summary>
    private string? _firstOwner;

    public bool Overwrites { get; } = call[QueryNames.Mode] is not (null or RepairRoutes.Add);

    public IdTally LeftOut { get; } = new();

    public string WhyLeftOut =>
        $"because another value has their unique field: {LeftOut}. Change or delete those others"
        + (_firstOwner is null ? "" : $", such as {Quoted(_firstOwner)}");

    public List<IndexFields> FieldsOf(StoredCollection definition, ExportedValue value) =>
        value.Index is not { } computed || computed.Checksum != Exports.ChecksumOf(value, computed.Fields) ? [] :
        [
            .. from index in definition.Indexes
               where value.IsIndexedHere || header.Indexes.Any(one => one?.Name == index.Name && one.Kind == index.Kind)
               let fields = computed.Fields.GetValueOrDefault(index.Name)
               where fields?.All(field => field?.Bytes.Length is > 0 and <= FieldEncoding.BytesMax) == true
               select new IndexFields(index, [.. fields.Select(field => Key.Of(field.Bytes)).Distinct()]),
        ];

    public IEnumerable<Key> UniqueEntriesOf(StoredCollection definition, ExportedValue value) =>
        from one in FieldsOf(definition, value)
        where one.Index.IsUnique
        from field in one.Fields
        select one.Index.GlobalEntryOf(field.Span, CollectionPages.IdOf(value.Id).Span);

    /// <summary>Notes which of the values have a unique field that a stored one has now.</summary>
    public async Task ForecastAsync(StoredCollection definition, IEnumerable<ExportedValue> values)
    {
        var entries = from value in values
                      from entry in UniqueEntriesOf(definition, value)
                      select (value.Id, Key: store.Keys.Entry(entry.Span));
        foreach (var some in entries.Chunk(EntriesAtOnce).TakeWhile(_ => _waiting.Count < WaitingMax))
        {
            var owners = await store.GetManyAsync(some.Select(one => one.Key), call.Cancellation).ToListAsync()
                .ConfigureAwait(false);
            _waiting.AddRange(
                from pair in some.Zip(owners)
                where pair.Second is not null
                let owner = TextKeys.TextOf(Key.Of(pair.Second!.Value))
                where owner != pair.First.Id
                select (pair.First.Id, owner));
        }
    }

    /// <summary>An owner that the file overwrites gives its field up, because no two values of the file have the same.
    /// </summary>
    public async Task EndForecastAsync(StagedExport export)
    {
        var staying = _waiting.Select(one => one.Owner).ToHashSet(StringComparer.Ordinal);
        await foreach (var line in export.RecordsAsync().TakeWhile(_ => Overwrites && staying.Count > 0)
            .ConfigureAwait(false))
        {
            staying.Remove(line.Value!.Id);
        }

        // A value that is left out keeps its stored field, for which another one may wait.
        var (byOwner, leftOut) = (_waiting.ToLookup(one => one.Owner, one => one.Id), new HashSet<string>());
        for (var owners = new Queue<string>(staying); owners.TryDequeue(out var owner);)
        {
            foreach (var id in byOwner[owner].Where(leftOut.Add))
            {
                LeaveOut(id, owner);
                owners.Enqueue(id);
            }
        }
    }

    public async Task PutAsync(ExportedValue[] values)
    {
        var owners = await Task.WhenAll(values.Select(value => TryPutAsync(value))).ConfigureAwait(false);
        foreach (var (value, owner) in values.Zip(owners).Where(one => one.Second is not null))
        {
            if (_deferred.Count < DeferredMax && _deferred.Sum(one => one.Bytes.Length) < DeferredBytesMax)
            {
                _deferred.Add(value);
            }
            else
            {
                LeaveOut(value.Id, owner!);
            }
        }
    }

    public async Task PutDeferredAsync()
    {
        // A value that is put can free the field that an earlier one waits for.
        var refused = _deferred.ConvertAll(value => (Value: value, Owner: ""));
        for (var (round, before) = (0, int.MaxValue); round < DeferredRoundsMax && refused.Count < before; round++)
        {
            before = refused.Count;
            var waiting = refused;
            refused = [];
            foreach (var (value, _) in waiting)
            {
                refused.AddRange(await TryPutAsync(value).ConfigureAwait(false) is { } owner ? [(value, owner)] : []);
            }
        }

        // Each value of an exchange waits for another one to give up its field.
        var exchange = refused.FindAll(one => refused.Exists(other => other.Value.Id == one.Owner));
        if (Overwrites && exchange.Count is > 1 and <= ExchangedMax
            && exchange.Sum(one => one.Value.Bytes.Length) <= ExchangedBytesMax
            && await TryPutAsync([.. exchange.Select(one => one.Value)]).ConfigureAwait(false) is null)
        {
            refused.RemoveAll(exchange.Contains);
        }

        // The first owner is named, and should be one that the file does not change.
        foreach (var (value, owner) in refused.OrderBy(one => refused.Exists(other => other.Value.Id == one.Owner)))
        {
            LeaveOut(value.Id, owner);
        }
    }

    private void LeaveOut(string id, string owner)
    {
        LeftOut.Add(id);
        _firstOwner ??= owner;
    }

    /// <summary>Puts all of the values, or none.</summary>
    /// <returns>The ID of another value that has one of their unique fields; null if they were put.</returns>
    private async Task<string?> TryPutAsync(params ExportedValue[] values)
    {
        try
        {
            await CollectionRepairs.TransactAsync(store, WriteAsync, call.Cancellation).ConfigureAwait(false);
            return null;
        }
        catch (KvIndexException taken) when (taken.ConflictingId is not null)
        {
            return taken.ConflictingId;
        }

        async Task WriteAsync(CollectionWriter writer, StoredCollection definition, KvTransaction transaction)
        {
            // That frees their unique fields for each other.
            foreach (var value in values.Skip(1))
            {
                await writer.DeleteAsync(CollectionPages.IdOf(value.Id)).ConfigureAwait(false);
            }

            foreach (var value in values)
            {
                var (id, known) = (CollectionPages.IdOf(value.Id), FieldsOf(definition, value));
                CollectionRepairs.CheckPut(store, definition, value.Bytes.Length, known.Count);

                // The application may have put the value since it was compared.
                if (await writer.ReadAsync(id).ConfigureAwait(false) is null || Overwrites)
                {
                    await writer.PutAsync(definition, id, value.Bytes, known).ConfigureAwait(false);
                }
            }
        }
    }
}
