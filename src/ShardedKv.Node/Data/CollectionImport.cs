using System.Buffers.Binary;
using System.Security.Cryptography;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using static ShardedKv.Node.Data.DataCall;

namespace ShardedKv.Node.Data;

/// <summary>Imports a collection's values while it serves.</summary>
/// <remarks>Each value is put as the application would put it, with the fields that the export has for the indexes of
/// the same name and kind. So a second run finds the work of the first done.</remarks>
/// <param name="writes">False in the first pass, which makes all checks and asks for the confirmation.</param>
internal sealed class CollectionImport(DataCall call, CollectionStore store, CollectionHeader header, bool writes)
{
    private const int ValuesAtOnce = 128;

    /// <summary>A replacement remembers a fingerprint of each imported ID, which takes about 30 bytes.</summary>
    private const int ReplacedMax = 5_000_000;

    /// <summary>So many values whose unique field is taken are tried again at the end, when it may be free.</summary>
    private const int DeferredMax = 1_000;

    private const int DeferredBytesMax = 4 << 20;

    private const int DeferredRoundsMax = 20;

    /// <summary>So many values that exchange their unique fields are put in one transaction.</summary>
    private const int ExchangedMax = 16;

    private const int ExchangedBytesMax = 128 << 10;

    private readonly string _mode = call[QueryNames.Mode] ?? RepairRoutes.Add;
    private readonly HashSet<ulong> _imported = [];
    private readonly List<ExportedValue> _deferred = [];
    private readonly Tally _missing = new(), _different = new(), _others = new(), _taken = new(), _mistyped = new();
    private readonly Tally _repeated = new();
    private readonly UniqueFields _unique = new();
    private long _values;
    private long _unindexed;

    /// <summary>A value that shows what the collection's values are like.</summary>
    private ReadOnlyMemory<byte>? _model;

    private string? _firstTypeChange;

    /// <summary>A stored value that has the unique field of one that was left out.</summary>
    private string? _firstOwner;

    private bool Replaces => _mode == RepairRoutes.Replace;

    private string Mistyped => _mistyped.Count == 0
        ? ""
        : $"\nThese values have members of other types than before: {_mistyped}. In the first one:{_firstTypeChange}";

    private string Repeated => _repeated.Count == 0
        ? ""
        : $"\nThese lines are left out, because a later one has the same ID: {_repeated}.";

    public static async Task<RepairDocument> RunAsync(DataCall call, StagedExport export)
    {
        var header = export.Header.Collection
            ?? throw new ArgumentException("This is the export of an entity, and not of a collection.");
        var store = call.Collection(header.Name);
        await export.StageAsync().ConfigureAwait(false);
        return await PassAsync(writes: false).ConfigureAwait(false)
            ?? (await PassAsync(writes: true).ConfigureAwait(false))!;

        Task<RepairDocument?> PassAsync(bool writes) => new CollectionImport(call, store, header, writes).RunAsync(export);
    }

    private static ulong FingerprintOf(Key id) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(id.Span));

    /// <returns>Null after the first pass of a call that is confirmed.</returns>
    private async Task<RepairDocument?> RunAsync(StagedExport export)
    {
        var stored = await store.ReadDefinitionAsync(call.Cancellation).ConfigureAwait(false);
        var isNew = stored is null or { Layout: CollectionLayout.Dropped };
        var definition = isNew ? await CreateAsync(stored).ConfigureAwait(false) : stored!;
        CollectionRepairs.CheckPut(store, definition, bytes: 0, known: definition.Indexes.Length);
        _model = await CollectionRepairs.ModelAsync(call, store).ConfigureAwait(false);
        call.BeginStep(writes ? "importing" : "comparing", header.Count, countsWrites: false);
        await foreach (var values in export.RecordsAsync(_repeated.Add).Select(ValueOf)
            .InSteps(() => ValuesAtOnce, one => one.Value.Bytes.Length, call.Cancellation).ConfigureAwait(false))
        {
            await TakeAsync(definition, values).ConfigureAwait(false);
        }

        if (_unique.Duplicate is var (index, place, laterId))
        {
            var earlier = await export.RecordsAsync().ElementAtAsync((int)place).ConfigureAwait(false);
            throw Refused(
                $"Nothing was changed, because the values {Quoted(earlier.Value!.Id)} and {Quoted(laterId)} of the file "
                + $"have the same field in the unique index '{index}'.");
        }

        if (!writes)
        {
            return call.IsConfirmed ? null : await AskAsync(export.Name, definition, isNew).ConfigureAwait(false);
        }

        await (Replaces ? DeleteOthersAsync() : Task.CompletedTask).ConfigureAwait(false);
        await PutDeferredAsync().ConfigureAwait(false);

        var written = _missing.Count + (_mode == RepairRoutes.Add ? 0 : _different.Count) - _taken.Count;
        var done = $"Stored {Counted(written, "value")} in {Quoted(store.Name)}"
            + (Replaces ? $", and deleted {_others.Count:n0}. " : ". ");
        return _taken.Count == 0
            ? new() { Count = written, Message = (done + Unindexed(definition) + Repeated + Mistyped).TrimEnd() }
            : throw Refused(
                $"{done}These were left out, because another value has their unique field: {_taken}. Change or delete "
                + $"those others, such as {Quoted(_firstOwner!)}, and run this again.");
    }

    private async Task<RepairDocument> AskAsync(string source, StoredCollection definition, bool isNew)
    {
        var all = isNew ? 0 : await CollectionRepairs.CountAsync(call, store).ConfigureAwait(false);
        var hasOthers = !(all <= _values - _missing.Count);
        var others = all is null ? "all others" : $"{all - (_values - _missing.Count):n0}";
        if (Replaces && !isNew)
        {
            await foreach (var id in OthersAsync().ConfigureAwait(false))
            {
                _others.Add(TextKeys.TextOf(id));
            }

            (hasOthers, others) = (_others.Count > 0, $"{_others}");
        }

        var changes = _mode != RepairRoutes.Add;
        var summary = $"{source} has {Counted(_values, "value")} for the collection {Quoted(store.Name)}"
            + (isNew ? ", which does not exist and is created." : ".")
            + (_missing.Count > 0 ? $"\n- Missing, and added: {_missing}." : "")
            + (_different.Count == 0 ? ""
                : changes ? $"\n- Different, and overwritten: {_different}."
                : $"\n- Different, and left as they are unless you choose the mode 'overwrite': {_different}.")
            + (!hasOthers ? ""
                : Replaces ? $"\n- Only in the store, and deleted for good: {others}."
                : $"\n- Only in the store, and left unless you choose the mode 'replace': {others}.")
            + Repeated;
        if (isNew || _missing.Count > 0 || (changes && _different.Count > 0) || (Replaces && hasOthers))
        {
            var note = await CollectionRepairs.ReadModelNoteAsync(call, store.Name).ConfigureAwait(false);
            var later = Replaces ? "Values that the application adds before this has ended are deleted too. " : "";
            call.Confirm($"{summary}\n{later}{Unindexed(definition)}{note}{Mistyped}");
        }

        return new() { Count = 0, Message = $"Nothing needs to be changed. {summary}" };
    }

    private async Task PutDeferredAsync()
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
        if (_mode != RepairRoutes.Add && exchange.Count is > 1 and <= ExchangedMax
            && exchange.Sum(one => one.Value.Bytes.Length) <= ExchangedBytesMax
            && await TryPutAsync([.. exchange.Select(one => one.Value)]).ConfigureAwait(false) is null)
        {
            refused.RemoveAll(exchange.Contains);
        }

        // The first owner is named, and should be one that the file does not change.
        foreach (var (value, owner) in refused.OrderBy(one => refused.Exists(other => other.Value.Id == one.Owner)))
        {
            LeaveOut(value, owner);
        }
    }

    private void LeaveOut(ExportedValue value, string owner)
    {
        _taken.Add(value.Id);
        _firstOwner ??= owner;
    }

    private string Unindexed(StoredCollection definition) => _unindexed == 0
        ? ""
        : $"Index entries are lacking for {Counted(_unindexed, "value")}. {CollectionRepairs.WhenIndexed(definition)}";

    /// <summary>The definition of a new collection. The first pass does not store it.</summary>
    private async Task<StoredCollection> CreateAsync(StoredCollection? dropped)
    {
        if (dropped is null && await store.HasValuesAsync(call.Cancellation).ConfigureAwait(false))
        {
            throw Refused($"A recovery has lost the definition of {Quoted(store.Name)}. Let the application build its "
                + "indexes first.");
        }

        if (header.Indexes.Length > StoredCollection.IndexesMax
            || header.Indexes.DistinctBy(index => index?.Name).Count() < header.Indexes.Length
            || !header.Indexes.All(
                index => index is { Kind.Length: > 0 and < 1_000 } && !index.Kind.Any(char.IsControl)))
        {
            throw new ArgumentException("The indexes in the first line of the file are not valid.");
        }

        var definition = header.Indexes.Aggregate(
            (dropped ?? new(1, [])) with { Layout = CollectionLayout.Local },
            (next, index) => next.With(TextKeys.CheckedName(index.Name, "an index"), index.Kind, index.IsComplete));
        if (!writes)
        {
            return definition;
        }

        await store.ChangeAsync(now => now?.Version == dropped?.Version ? definition : now, call.Cancellation)
            .ConfigureAwait(false);
        return (await store.ReadDefinitionAsync(call.Cancellation).ConfigureAwait(false))!;
    }

    private static (Key Id, ExportedValue Value) ValueOf(ExportLine line)
    {
        var value = line.Value ?? throw new ArgumentException("The export of a collection can have only values.");
        try
        {
            _ = value.Bytes;
            return (CollectionPages.IdOf(value.Id), value);
        }
        catch (ArgumentException invalid)
        {
            throw new ArgumentException($"The file's value {Quoted(value.Id)} is not valid. {invalid.Message}", invalid);
        }
    }

    private async Task TakeAsync(StoredCollection definition, List<(Key Id, ExportedValue Value)> values)
    {
        if ((_values += values.Count) > ReplacedMax && Replaces)
        {
            throw Refused(
                $"The mode 'replace' takes {ReplacedMax:n0} values. Drop the collection, and import it then.");
        }

        List<(Key Id, ExportedValue Value)> changed = [];
        var stored = store.GetManyAsync(values.Select(one => store.Keys.Value(one.Id.Span)), call.Cancellation);
        await foreach (var ((id, value), found) in values.ToAsyncEnumerable().Zip(stored).ConfigureAwait(false))
        {
            if (Replaces)
            {
                _imported.Add(FingerprintOf(id));
            }

            var old = found is null ? default(ReadOnlyMemory<byte>?) : StoredValue.PayloadOf(found.Value);
            if (old?.Span.SequenceEqual(value.Bytes.Span) != true)
            {
                (old is null ? _missing : _different).Add(value.Id);
                changed.AddRange(old is null || _mode != RepairRoutes.Add ? [(id, Checked(definition, id, value, old))] : []);
            }
        }

        await call.ReserveAsync(8L * (_imported.Count + _unique.Count)).ConfigureAwait(false);
        var wanted = await Task.WhenAll(changed.Select(one => WithUniqueFieldsAsync(definition, one.Id, one.Value)))
            .ConfigureAwait(false);
        _unindexed += wanted.Count(value => FieldsOf(definition, value).Count < definition.Indexes.Length);
        if (!writes && _mode != RepairRoutes.Add && definition.Indexes.Any(index => index.IsUnique))
        {
            var edited = wanted.ToDictionary(value => value.Id, StringComparer.Ordinal);
            foreach (var (number, (_, value)) in values.Index())
            {
                var known = FieldsOf(definition, edited.GetValueOrDefault(value.Id, value));
                _unique.Add(_values - values.Count + number, value.Id, known);
            }
        }

        var owners = writes ? await Task.WhenAll(wanted.Select(value => TryPutAsync(value))).ConfigureAwait(false) : [];
        foreach (var (value, owner) in wanted.Zip(owners).Where(one => one.Second is not null))
        {
            if (_deferred.Count < DeferredMax && _deferred.Sum(one => one.Bytes.Length) < DeferredBytesMax)
            {
                _deferred.Add(value);
            }
            else
            {
                LeaveOut(value, owner!);
            }
        }

        call.Advance(values.Count);
    }

    /// <summary>An edited value that the application cannot read would make its lookups fail.</summary>
    private ExportedValue Checked(StoredCollection definition, Key id, ExportedValue value, ReadOnlyMemory<byte>? old)
    {
        var known = FieldsOf(definition, value);
        CollectionRepairs.CheckPut(store, definition, value.Bytes.Length, known.Count);
        CollectionWriter.Checked(store, definition, id, value.Bytes, known);
        if (known.Count > 0)
        {
            _model ??= value.Bytes;
            return value;
        }

        // Without an index, the values can be strings of which only some are JSON. So another one decides nothing.
        var like = (old ?? _model) is { } bytes && JsonChanges.FaultOf(bytes) is null ? old ?? _model : null;
        var isMeantAsJson = (like is not null && (old is not null || !definition.Indexes.IsEmpty))
            || (old is null && value.Bytes.Span is [(byte)'{', ..]);
        if (isMeantAsJson && JsonChanges.FaultOf(value.Bytes) is { } fault)
        {
            throw new ArgumentException(
                $"The payload of the file's value {Quoted(value.Id)} is not valid JSON: {fault}.");
        }

        if (isMeantAsJson && like is { } json
            && JsonChanges.Describe(json, value.Bytes, onlyTypes: true) is { Length: > 0 } changes)
        {
            _mistyped.Add(value.Id);
            _firstTypeChange ??= changes;
        }

        return value;
    }

    private async Task<ExportedValue> WithUniqueFieldsAsync(StoredCollection definition, Key id, ExportedValue value)
    {
        if (CollectionRepairs.UniqueIndexBeyond(FieldsOf(definition, value), definition) is null
            || await CollectionRepairs.AskForFieldsAsync(call, store, definition, id, value.Bytes).ConfigureAwait(false)
                is not { Count: > 0 } known)
        {
            return value;
        }

        return Exports.WithFields(value, known) with { IsIndexedHere = true };
    }

    private List<IndexFields> FieldsOf(StoredCollection definition, ExportedValue value) =>
        value.Index is not { } computed || computed.Checksum != Exports.ChecksumOf(value, computed.Fields) ? [] :
        [
            .. from index in definition.Indexes
               where value.IsIndexedHere || header.Indexes.Any(one => one?.Name == index.Name && one.Kind == index.Kind)
               let fields = computed.Fields.GetValueOrDefault(index.Name)
               where fields?.All(field => field?.Bytes.Length is > 0 and <= FieldEncoding.BytesMax) == true
               select new IndexFields(index, [.. fields.Select(field => Key.Of(field.Bytes)).Distinct()]),
        ];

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
                if (await writer.ReadAsync(id).ConfigureAwait(false) is null || _mode != RepairRoutes.Add)
                {
                    await writer.PutAsync(definition, id, value.Bytes, known).ConfigureAwait(false);
                }
            }
        }
    }

    /// <summary>The IDs of the stored values that the export does not have.</summary>
    private IAsyncEnumerable<Key> OthersAsync()
    {
        var start = new KeyPrefix(store.Keys.Value([]));
        return store.Whole.RowsAsync(new Scan(store.Keys.Values) { Content = ScanContent.Keys }, call.Cancellation)
            .Select(row => start.Remove(row.Key)).Where(id => !_imported.Contains(FingerprintOf(id)));
    }

    private async Task DeleteOthersAsync()
    {
        call.BeginStep("deleting the other values");
        await foreach (var some in OthersAsync().Chunk(ValuesAtOnce).ConfigureAwait(false))
        {
            await Task.WhenAll(some.Select(id =>
                CollectionRepairs.TransactAsync(store, (writer, _, _) => writer.DeleteAsync(id), call.Cancellation)))
                .ConfigureAwait(false);
            Array.ForEach(some, id => _others.Add(TextKeys.TextOf(id)));
        }
    }

    /// <summary>Counts IDs, and names the first few.</summary>
    private sealed class Tally
    {
        private const int NamedMax = 5;

        private readonly List<string> _named = [];

        public long Count { get; private set; }

        public void Add(string id)
        {
            if (++Count <= NamedMax)
            {
                _named.Add(Quoted(id));
            }
        }

        public override string ToString() =>
            $"{Count:n0} ({string.Join(", ", _named)}{(Count > NamedMax ? ", …" : "")})";
    }
}
