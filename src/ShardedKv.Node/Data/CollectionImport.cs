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

    private readonly string _mode = call[QueryNames.Mode] ?? RepairRoutes.Add;
    private readonly ImportedValues _puts = new(call, store, header);
    private readonly HashSet<ulong> _imported = [];
    private readonly IdTally _missing = new(), _different = new(), _others = new(), _mistyped = new(), _repeated = new();
    private readonly UniqueFields _unique = new();
    private long _values;
    private long _unindexed;

    /// <summary>A value that shows what the collection's values are like.</summary>
    private ReadOnlyMemory<byte>? _model;

    private string? _firstTypeChange;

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

    /// <returns>Null after the first pass of a call that is confirmed.</returns>
    private async Task<RepairDocument?> RunAsync(StagedExport export)
    {
        var stored = await store.ReadDefinitionAsync(call.Cancellation).ConfigureAwait(false);
        var isNew = stored is null or { Layout: CollectionLayout.Dropped };
        var definition = isNew ? await CreateAsync(stored).ConfigureAwait(false) : stored!;
        CollectionRepairs.CheckPut(store, definition, bytes: 0, known: definition.Indexes.Length);
        _model = await CollectionRepairs.ModelAsync(call, store).ConfigureAwait(false);
        call.BeginStep(writes ? "importing" : "comparing", header.Count, countsWrites: false);
        await foreach (var values in export.RecordsAsync(id => _repeated.Add(id)).Select(ValueOf)
            .InSteps(() => ValuesAtOnce, one => one.Value.Bytes.Length, call.Cancellation).ConfigureAwait(false))
        {
            await TakeAsync(definition, values).ConfigureAwait(false);
        }

        if (_puts.Overwrites && _unique.Duplicate is var (entry, place, laterId))
        {
            var index = definition.Indexes.First(one => one.Number == StoredValue.NumberOf(entry)).Name;
            var earlier = await export.RecordsAsync().ElementAtAsync((int)place).ConfigureAwait(false);
            throw Refused(
                $"Nothing was changed, because the values {Quoted(earlier.Value!.Id)} and {Quoted(laterId)} of the file "
                + $"have the same field in the unique index '{index}'.");
        }

        if (!writes)
        {
            return call.IsConfirmed && call.NumberOf(QueryNames.Revision) is null
                ? null
                : await AskAsync(export, definition, isNew).ConfigureAwait(false);
        }

        await (Replaces ? DeleteOthersAsync() : Task.CompletedTask).ConfigureAwait(false);
        await _puts.PutDeferredAsync().ConfigureAwait(false);

        var written = _missing.Count + (_puts.Overwrites ? _different.Count : 0) - _puts.LeftOut.Count;
        var done = $"Stored {Counted(written, "value")} in {Quoted(store.Name)}"
            + (Replaces ? $", and deleted {_others.Count:n0}. " : ". ");
        return _puts.LeftOut.Count == 0
            ? new() { Count = written, Message = (done + Unindexed(definition) + Repeated + Mistyped).TrimEnd() }
            : throw Refused($"{done}These were left out, {_puts.WhyLeftOut}, and run this again.");
    }

    /// <returns>Null if the plan is the one that the caller has confirmed.</returns>
    private async Task<RepairDocument?> AskAsync(StagedExport export, StoredCollection definition, bool isNew)
    {
        await _puts.EndForecastAsync(export).ConfigureAwait(false);
        var all = isNew ? 0 : await CollectionRepairs.CountAsync(call, store).ConfigureAwait(false);
        var hasOthers = !(all <= _values - _missing.Count);
        var others = all is null ? "all others" : $"{all - (_values - _missing.Count):n0}";
        if (Replaces && !isNew)
        {
            await foreach (var (id, revision) in OthersAsync().ConfigureAwait(false))
            {
                _others.Add(TextKeys.TextOf(id), revision);
            }

            (hasOthers, others) = (_others.Count > 0, $"{_others}");
        }

        var changes = _puts.Overwrites;
        var summary = $"{export.Name} has {Counted(_values, "value")} for the collection {Quoted(store.Name)}"
            + (isNew ? ", which does not exist and is created." : ".")
            + (_missing.Count > 0 ? $"\n- Missing, and added: {_missing}." : "")
            + (_different.Count == 0 ? ""
                : changes ? $"\n- Different, and overwritten: {_different}."
                : $"\n- Different, and left as they are unless you choose the mode 'overwrite': {_different}.")
            + (!hasOthers ? ""
                : Replaces ? $"\n- Only in the store, and deleted for good: {others}."
                : $"\n- Only in the store, and left unless you choose the mode 'replace': {others}.")
            + (_puts.LeftOut.Count > 0 ? $"\n- Left out of those, {_puts.WhyLeftOut}." : "")
            + Repeated;
        if (isNew || _missing.Count > 0 || (changes && _different.Count > 0) || (Replaces && hasOthers))
        {
            var note = await CollectionRepairs.ReadModelNoteAsync(call, store.Name).ConfigureAwait(false);
            var later = Replaces ? "Values that the application adds before this has ended are deleted too. " : "";
            call.Confirm(
                $"{summary}\n{later}{Unindexed(definition)}{note}{Mistyped}",
                IdTally.RevisionOf(_missing, changes ? _different : new(), _others));
            return null;
        }

        return new() { Count = 0, Message = $"Nothing needs to be changed. {summary}" };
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
        Dictionary<string, Found> unchanged = [];
        var stored = store.GetManyAsync(values.Select(one => store.Keys.Value(one.Id.Span)), call.Cancellation);
        await foreach (var ((id, value), found) in values.ToAsyncEnumerable().Zip(stored).ConfigureAwait(false))
        {
            if (Replaces)
            {
                _imported.Add(IdTally.FingerprintOf(id.Span));
            }

            var old = found is null ? default(ReadOnlyMemory<byte>?) : StoredValue.PayloadOf(found.Value);
            if (old?.Span.SequenceEqual(value.Bytes.Span) != true)
            {
                (old is null ? _missing : _different).Add(value.Id, found?.Revision.Value ?? 0);
                changed.AddRange(old is null || _puts.Overwrites ? [(id, Checked(definition, id, value, old))] : []);
            }
            else if (_puts.Overwrites)
            {
                unchanged[value.Id] = found!;
            }
        }

        await call.ReserveAsync(8L * (_imported.Count + _unique.Count)).ConfigureAwait(false);
        var wanted = await WithUniqueFieldsAsync(definition, changed).ConfigureAwait(false);
        _unindexed += wanted.Count(value => _puts.FieldsOf(definition, value).Count < definition.Indexes.Length);
        if (writes)
        {
            await _puts.PutAsync(wanted).ConfigureAwait(false);
        }
        else if (definition.Indexes.Any(index => index.IsUnique))
        {
            await CheckUniqueFieldsAsync(definition, values, wanted, unchanged).ConfigureAwait(false);
        }

        call.Advance(values.Count);
    }

    /// <param name="wanted">Those of the values that would be put.</param>
    /// <param name="unchanged">Those that are stored like that. The file need not have their fields.</param>
    private async Task CheckUniqueFieldsAsync(
        StoredCollection definition, List<(Key Id, ExportedValue Value)> values, ExportedValue[] wanted,
        Dictionary<string, Found> unchanged)
    {
        var free = wanted.ToDictionary(value => value.Id, StringComparer.Ordinal);
        var unique = definition.Indexes.Where(index => index.IsUnique).Select(index => index.Number).ToList();
        foreach (var (number, id) in values.Select(one => one.Value.Id).Index())
        {
            var entries = free.TryGetValue(id, out var value)
                ? _puts.UniqueEntriesOf(definition, value)
                : StoredValue.Decode(unchanged.GetValueOrDefault(id)?.Value)?.Entries
                    .Where(entry => unique.Contains(StoredValue.NumberOf(entry)));
            if (!_unique.TryAdd(_values - values.Count + number, id, entries ?? []) && free.Remove(id))
            {
                _puts.LeftOut.Add(id);
            }
        }

        // A replacement deletes the other values first.
        await (Replaces ? Task.CompletedTask : _puts.ForecastAsync(definition, free.Values)).ConfigureAwait(false);
    }

    /// <summary>An edited value that the application cannot read would make its lookups fail.</summary>
    private ExportedValue Checked(StoredCollection definition, Key id, ExportedValue value, ReadOnlyMemory<byte>? old)
    {
        var known = _puts.FieldsOf(definition, value);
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

    private async Task<ExportedValue[]> WithUniqueFieldsAsync(
        StoredCollection definition, List<(Key Id, ExportedValue Value)> values)
    {
        ExportedValue[] complete = [.. values.Select(one => one.Value)];
        var lacking = values.Index().Where(one =>
            CollectionRepairs.UniqueIndexBeyond(_puts.FieldsOf(definition, one.Item.Value), definition) is not null)
            .ToList();
        var fields = await CollectionRepairs.AskForFieldsAsync(
            call, store, definition, [.. lacking.Select(one => (one.Item.Id, one.Item.Value.Bytes))])
            .ConfigureAwait(false);
        foreach (var ((place, _), known) in lacking.Zip(fields).Where(one => one.Second.Count > 0))
        {
            complete[place] = Exports.WithFields(complete[place], known) with { IsIndexedHere = true };
        }

        return complete;
    }

    /// <summary>The stored values that the export does not have.</summary>
    private IAsyncEnumerable<(Key Id, long Revision)> OthersAsync()
    {
        var start = new KeyPrefix(store.Keys.Value([]));
        return store.Whole.RowsAsync(new Scan(store.Keys.Values) { Content = ScanContent.Keys }, call.Cancellation)
            .Select(row => (Id: start.Remove(row.Key), row.Revision.Value))
            .Where(one => !_imported.Contains(IdTally.FingerprintOf(one.Id.Span)));
    }

    private async Task DeleteOthersAsync()
    {
        call.BeginStep("deleting the other values");
        await foreach (var some in OthersAsync().Select(one => one.Id).Chunk(ValuesAtOnce).ConfigureAwait(false))
        {
            await Task.WhenAll(some.Select(id =>
                CollectionRepairs.TransactAsync(store, (writer, _, _) => writer.DeleteAsync(id), call.Cancellation)))
                .ConfigureAwait(false);
            Array.ForEach(some, id => _others.Add(TextKeys.TextOf(id)));
        }
    }
}
