using Google.Protobuf;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Persistence;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Projections;
using ShardedKv.Persistence.Snapshots;
using ShardedKv.Persistence.Writes;
using static ShardedKv.Node.Data.DataCall;

namespace ShardedKv.Node.Data;

/// <summary>Imports one entity, and erases one.</summary>
/// <remarks>Two histories are never mixed. What the journal has of the entity must be exactly the beginning of the
/// export, which also lets an interrupted import go on. Anything else has to be erased first.</remarks>
/// <param name="writes">False in the first pass, which makes all checks and asks for the confirmation.</param>
internal sealed class EntityImport(DataCall call, JournalKeys keys, EntityHeader header, bool writes)
{
    private const int EventsAtOnce = 500;
    private const int BytesAtOnce = 512 << 10;

    /// <summary>If the events have more tags, the plan names all projections.</summary>
    private const int TagsKeptMax = 1_000;

    private readonly StoreCalls _store = call.Store;
    private readonly EntityKeys _entity = keys.Of(header.PersistenceId);
    private readonly EntityWriter _writer = new(call.Store, keys.Partitions.Length);
    private readonly List<NumberedEvent> _batch = [];
    private readonly HashSet<string> _tags = [];
    private long _batchBytes;
    private long _snapshots;
    private long _events;

    /// <summary>The highest sequence number in the journal; null while it does not know the entity.</summary>
    private long? _head;
    private long? _firstGap;

    /// <summary>Its first write ends the entity's life, and so fences the actor.</summary>
    private Author _author;

    private string Named => $"{Quoted(_entity.Id)} in the journal '{keys.Name}'";

    private string Amount => $"{Counted(_events, "event")} and {Counted(_snapshots, "snapshot")}";

    public static async Task<RepairDocument> RunAsync(DataCall call, StagedExport export)
    {
        var header = export.Header.Entity
            ?? throw new ArgumentException("This is the export of a collection, and not of an entity.");
        if (header is not { HighestSequenceNr: >= 0, Partitions: > 0 and <= JournalKeys.PartitionsMax })
        {
            throw new ArgumentException("The first line of the file has an invalid number.");
        }

        var name = call.JournalName(header.Journal);
        call.Audited[QueryNames.Id] = header.PersistenceId;
        await export.StageAsync().ConfigureAwait(false);
        var journal = await JournalBrowser.OpenAsync(call.Store, name).ConfigureAwait(false);
        return await PassAsync(writes: false).ConfigureAwait(false)
            ?? (await PassAsync(writes: true).ConfigureAwait(false))!;

        Task<RepairDocument?> PassAsync(bool writes) =>
            new EntityImport(call, journal?.Keys ?? new(name, header.Partitions), header, writes)
                .RunAsync(export, isNewJournal: journal is null);
    }

    public static async Task<RepairDocument> EraseAsync(DataCall call)
    {
        var (journal, id) = (await call.JournalAsync().ConfigureAwait(false), call[QueryNames.Id]!);
        var (entity, highest) = (journal.Keys.Of(id), await journal.HighestAsync(id).ConfigureAwait(false));
        call.Confirm(highest is null
            ? $"The journal '{journal.Keys.Name}' has no persistence ID {Quoted(id)}. Go on only to finish an erasure "
                + "that was interrupted."
            : $"This erases {Quoted(id)} from the journal '{journal.Keys.Name}' for good: "
                + $"{await StoredAsync(call.Store, entity, highest.Value).ConfigureAwait(false)}. Stop its actor "
                + "first. Read models, reminders and earlier backups keep what they have of it.");
        await EraseAsync(call, journal.Keys, entity).ConfigureAwait(false);

        // A script must not take a mistyped ID for an erased one.
        return highest is null
            ? throw Missing(
                $"The journal '{journal.Keys.Name}' has no persistence ID {Quoted(id)}. If an earlier erasure of it "
                + $"was interrupted, that is now complete.")
            : new() { Message = $"The journal '{journal.Keys.Name}' no longer has anything of {Quoted(id)}." };
    }

    private static Task EraseAsync(DataCall call, JournalKeys keys, EntityKeys entity)
    {
        call.BeginStep("erasing");
        var erasure = new Erasure(keys, call.Store, new IndexInterest(call.Store, keys.Index));
        return Indexer.StandInDuringAsync(call.Store, keys, () => erasure.RunAsync([entity]));
    }

    private static async Task<string> StoredAsync(StoreCalls store, EntityKeys entity, long highest)
    {
        var snapshots = new Scan(entity.Snapshots.All) { Content = ScanContent.Count };
        var count = (await store.ExpectAsync<Scanned>(snapshots).ConfigureAwait(false)).Count;
        return $"its events up to number {highest}, and {Counted(count, "snapshot")}";
    }

    private static bool AreSame(ExportedEvent? one, ExportedEvent? other) => one is null || other is null
        ? one == other
        : (one.SequenceNr, one.Timestamp, one.SerializerId, one.Manifest, one.AdapterManifest ?? "")
            == (other.SequenceNr, other.Timestamp, other.SerializerId, other.Manifest, other.AdapterManifest ?? "")
            && (one.Tags ?? []).SequenceEqual(other.Tags ?? []) && one.Bytes.Span.SequenceEqual(other.Bytes.Span);

    private static string NameOf(ExportLine line) =>
        line.Event is { } one ? $"event {one.SequenceNr}" : $"snapshot {line.Snapshot!.SequenceNr}";

    /// <returns>Null if the first pass has found work, and that is confirmed.</returns>
    private async Task<RepairDocument?> RunAsync(StagedExport export, bool isNewJournal)
    {
        var head = await _store.HeadOfAsync(_entity).ConfigureAwait(false);
        _head = head?.Highest;
        var (replaces, wasKnown) = (call[QueryNames.Mode] == RepairRoutes.Replace && !isNewJournal, _head is not null);
        var erased = replaces && _head is { } highest
            ? await StoredAsync(_store, _entity, highest).ConfigureAwait(false)
            : null;
        if (writes && (isNewJournal || replaces))
        {
            // The erasure also runs for an unknown entity, because an earlier one may have been interrupted.
            await (isNewJournal
                ? JournalLayout.PrepareAsync(_store, keys, header.IsSeparate)
                : EraseAsync(call, keys, _entity))
                .ConfigureAwait(false);
        }

        // Without lives, an actor's write succeeds while the highest number is the one that the actor knows. A
        // replacement must then not end at a number that the old history had.
        _author = new Author(_store.Level.NewLife(), Ends: replaces ? 0 : head?.Life ?? 0);
        var mustEndLater = replaces && _author.Life == 0 && _head >= header.HighestSequenceNr;
        var last = mustEndLater ? _head!.Value + 1 : header.HighestSequenceNr;
        _head = replaces ? null : _head;
        call.BeginStep(writes ? "importing" : "checking", header.HighestSequenceNr, countsWrites: false);
        await ReadAsync(export).ConfigureAwait(false);
        if (wasKnown && !replaces && _events + _snapshots == 0 && _head == header.HighestSequenceNr)
        {
            return new() { Count = 0, Message = $"Nothing was changed, because {Named} is like that already." };
        }

        var projections = await ProjectionRows.NamesAsync(_store, keys.Name).Where(GetsEventsAsync).ToListAsync()
            .ConfigureAwait(false);
        call.Confirm(
            $"{export.Name} adds {Amount} to {Named}. "
            + (isNewJournal ? "The store has no such journal yet, so it is created. " : "")
            + (erased is null ? "" : $"What is stored of it now is erased first: {erased}. ")
            + (_firstGap is { } gap ? $"Event {gap} is missing, and no snapshot covers it. " : "")
            + "Its actor must not run meanwhile, and one that has run must be started anew. "
            + (_events == 0 || projections is []
                ? ""
                : $"These projections get the events as new ones: {QuotedText.Listed(projections)}. "
                + "Rebuild those that have handled them before, or they count twice."));
        if (!writes)
        {
            return null;
        }

        await FinishAsync(last).ConfigureAwait(false);
        var isIndexed = _events == 0 || await TryIndexAsync().ConfigureAwait(false);
        var note = isIndexed ? "" : " They get their offsets once an application uses the journal.";
        return new() { Count = _events, Message = $"Added {Amount} to {Named}.{note}" };
    }

    private async ValueTask<bool> GetsEventsAsync(string projection, CancellationToken cancellation) =>
        await new ProjectionRows(_store, new(keys.Name, projection)).ReadAsync().ConfigureAwait(false) is { } stored
        && (stored.Tag is null || _tags.Count == TagsKeptMax || _tags.Contains(stored.Tag));

    /// <summary>A cluster that only receives copies has no application that gives the events their offsets.</summary>
    /// <returns>False if that has not ended in time.</returns>
    private async Task<bool> TryIndexAsync()
    {
        call.BeginStep("assigning offsets");
        try
        {
            await Indexer.StandInDuringAsync(
                _store, keys, () => IndexProgress.CurrentAsync(_store, keys, new IndexInterest(_store, keys.Index)))
                .ConfigureAwait(false);
            return true;
        }
        catch (KvPersistenceException)
        {
            return false;
        }
    }

    private async Task ReadAsync(StagedExport export)
    {
        if (_head > header.HighestSequenceNr)
        {
            throw Different($"it has events up to number {_head}");
        }

        var stored = (_head is { } head
            ? Exports.RecordsAsync(_store, _entity, head)
            : AsyncEnumerable.Empty<ExportLine>())
            .GetAsyncEnumerator();
        await using var disposing = stored.ConfigureAwait(false);
        var hasStored = await stored.MoveNextAsync().ConfigureAwait(false);
        var reached = 0L;
        ExportLine? previous = null;
        await foreach (var line in export.RecordsAsync().ConfigureAwait(false))
        {
            previous = Checked(line, previous);
            call.Advance(1);
            _firstGap ??= line.Event?.SequenceNr > reached + 1 ? reached + 1 : null;
            reached = Math.Max(reached, (line.Event ?? line.Snapshot)!.SequenceNr);
            if (hasStored)
            {
                hasStored = AreSame(line.Event, stored.Current.Event) && AreSame(line.Snapshot, stored.Current.Snapshot)
                    ? await stored.MoveNextAsync().ConfigureAwait(false)
                    : throw Different($"its {NameOf(stored.Current)} stands where the new one has "
                        + (NameOf(line) == NameOf(stored.Current) ? "other content" : NameOf(line)));
            }
            else
            {
                await ((line.Event?.SequenceNr ?? 1) <= _head
                    ? throw Different($"it lacks {NameOf(line)}")
                    : AddAsync(line))
                    .ConfigureAwait(false);
            }
        }

        _firstGap ??= reached < header.HighestSequenceNr ? reached + 1 : null;
        if (hasStored)
        {
            throw Different($"it also has {NameOf(stored.Current)}");
        }
    }

    private Security.RefusalException Different(string how) => Refused(
        $"The stored history of {Named} is not the beginning of the new one: {how}. Nothing was changed. To erase it "
        + "first, choose the mode 'replace'.");

    private ExportLine Checked(ExportLine line, ExportLine? previous)
    {
        var record = line.Event ?? line.Snapshot
            ?? throw new ArgumentException("The export of an entity can have only snapshots and events.");
        try
        {
            var isInOrder = line.Event is null
                ? previous?.Event is null && record.SequenceNr > (previous?.Snapshot?.SequenceNr ?? -1)
                : record.SequenceNr > (previous?.Event?.SequenceNr ?? 0);
            var fault = !isInOrder ? "The snapshots must come first, and the numbers must rise."
                : line.Event?.SequenceNr > header.HighestSequenceNr
                    ? "Its number is above the `highestSequenceNr` of the first line."
                : record.Bytes.Length > ExportLine.PayloadBytesMax
                    ? $"It has more than {ExportLine.PayloadBytesMax >> 20} MiB."
                : record.SerializerId is NamedTypes.SerializerId or Payloads.AkkaJsonId
                    && JsonChanges.FaultOf(record.Bytes) is { } slip ? $"Its payload is not valid JSON: {slip}."
                : record.Tags?.Length > Payloads.TagsMax ? $"It has more than {Payloads.TagsMax} tags."
                : null;
            Array.ForEach(record.Tags ?? [], tag => JournalKeys.BytesOf(tag, IndexKeys.TagBytesMax, "tag"));
            return fault is null ? line : throw new ArgumentException(fault);
        }
        catch (ArgumentException invalid)
        {
            throw new ArgumentException($"The file's {NameOf(line)} is not valid. {invalid.Message}", invalid);
        }
    }

    private async Task AddAsync(ExportLine line)
    {
        (line.Event is null ? ref _snapshots : ref _events)++;
        _tags.UnionWith((line.Event?.Tags ?? []).Take(TagsKeptMax - _tags.Count));
        if (!writes)
        {
            return;
        }

        var record = (line.Event ?? line.Snapshot)!;
        var type = new PayloadType { SerializerId = record.SerializerId, Manifest = record.Manifest };
        if (line.Event is null)
        {
            var snapshot = new StoredSnapshot(
                record.SequenceNr, record.Timestamp.UtcTicks, type, record.Bytes.ToArray());
            await StoreAsync(await new SnapshotRows(_store, _entity)
                .PrepareAsync(snapshot, JournalSettings.UsualInlineBytesMax, _author).ConfigureAwait(false))
                .ConfigureAwait(false);
            _head ??= 0;
            return;
        }

        _batch.Add(new(record.SequenceNr, new StoredEvent
        {
            Timestamp = record.Timestamp.UtcTicks,
            Writer = record.Writer ?? "",
            AdapterManifest = record.AdapterManifest ?? "",
            Type = type,
            Payload = UnsafeByteOperations.UnsafeWrap(record.Bytes),
            Tags = { (record.Tags ?? []).Distinct() },
        }));
        if (_batch.Count == EventsAtOnce || (_batchBytes += record.Bytes.Length) >= BytesAtOnce)
        {
            await WriteAsync(_batch).ConfigureAwait(false);
            _batch.Clear();
            _batchBytes = 0;
        }
    }

    private async Task WriteAsync(List<NumberedEvent> events)
    {
        if (RowPlan.Of(_entity, events, JournalSettings.UsualInlineBytesMax) is not { } plan)
        {
            await WriteAsync(events[..(events.Count / 2)]).ConfigureAwait(false);
            await WriteAsync(events[(events.Count / 2)..]).ConfigureAwait(false);
            return;
        }

        var write = await PreparedWrite.OfEventsAsync(_store, _entity, plan, _author, _head ?? 0).ConfigureAwait(false);
        await StoreAsync(write).ConfigureAwait(false);
        _head = write.Last;
    }

    /// <summary>The actor must go on after its deleted events, so the highest number is stored even without them. A
    /// last new life fences an actor that has recovered a part of the import.</summary>
    /// <param name="last">The highest sequence number that the entity is to have.</param>
    private async Task FinishAsync(long last)
    {
        await (_batch.Count > 0 ? WriteAsync(_batch) : Task.CompletedTask).ConfigureAwait(false);
        var ended = _events + _snapshots > 0 && _author.Life != 0 ? _author.Life : _author.Ends;
        var author = new Author(_store.Level.NewLife(), Ends: ended);
        await StoreAsync(PreparedWrite.Of(EntityChange.Highest, _entity, new(last, default), author, _head ?? 0))
            .ConfigureAwait(false);
    }

    private async Task StoreAsync(PreparedWrite write)
    {
        if (await _writer.WriteAsync(write).ConfigureAwait(false) is { } refusal)
        {
            throw refusal.Cause is RefusalCause.Fenced or RefusalCause.Behind
                ? Refused(
                    $"An actor has written to {Named} during the import. Stop it, and import with the mode 'replace'.")
                : Refusals.Of(write, refusal);
        }
    }
}
