using Google.Protobuf;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;
using ShardedKv.Persistence;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Deletions;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Projections;
using ShardedKv.Persistence.Repairs;
using ShardedKv.Persistence.Snapshots;
using ShardedKv.Persistence.Writes;
using static ShardedKv.Node.Data.DataCall;

namespace ShardedKv.Node.Data;

/// <summary>Imports one entity.</summary>
/// <remarks>Two histories are never mixed. What the journal has of the entity must be exactly the beginning of the
/// export, which also lets an interrupted import go on. Anything else has to be erased first.</remarks>
/// <param name="hold">Null in the first pass, which makes all checks.</param>
/// <param name="erased">Null if the journal has never erased the entity.</param>
internal sealed class EntityImport(EntityErasure target, EntityHeader header, EntityHold? hold, ErasedEvents? erased)
{
    private const int EventsAtOnce = 500;
    private const int BytesAtOnce = 512 << 10;

    /// <summary>If the events have more tags, the plan names all projections.</summary>
    private const int TagsKeptMax = 1_000;

    private readonly DataCall _call = target.Call;
    private readonly StoreCalls _store = target.Call.Store;
    private readonly EntityKeys _entity = target.Seen.Entity;
    private readonly EntityWriter _writer = new(target.Call.Store, target.Keys.Partitions.Length);
    private readonly List<NumberedEvent> _batch = [];
    private readonly HashSet<string> _tags = [];
    private long _batchBytes;
    private long _snapshots;
    private long _events;
    private long _newEvents;
    private long _lastDeleted;
    private long? _firstGap;

    /// <summary>The highest sequence number in the journal; null while it has nothing of the entity.</summary>
    private long? _head = Replaces(target.Call) ? null : (hold ?? target.Seen).Head?.Highest;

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
        var keys = journal?.Keys ?? new(name, header.Partitions);
        var target = await EntityErasure.ReadAsync(call, keys, header.PersistenceId).ConfigureAwait(false);
        var check = new EntityImport(target, header, hold: null, await ErasedAsync().ConfigureAwait(false));
        await check.ReadAsync(export).ConfigureAwait(false);
        if (!target.Seen.IsHeld && check._events + check._snapshots == 0 && check._head == header.HighestSequenceNr)
        {
            var why = check._lastDeleted == 0
                ? $"{target.Named} is like that already."
                : $"the file adds nothing to {target.Named}. Its deleted events, up to number {check._lastDeleted}, were "
                    + "not compared. To store an edit of those, choose the mode 'replace'.";
            return new() { Count = 0, Message = $"Nothing was changed, because {why}" };
        }

        var edits = Replaces(call) ? await EntityEdits.DescribeAsync(target, export).ConfigureAwait(false) : "";
        var plan = await check.PlanAsync(export, isNewJournal: journal is null).ConfigureAwait(false);
        call.Confirm(plan + edits, target.Revision);
        await (journal is null ? JournalLayout.PrepareAsync(call.Store, keys, header.IsSeparate) : Task.CompletedTask)
            .ConfigureAwait(false);
        var hold = await target.HoldAsync(forGood: Replaces(call)).ConfigureAwait(false);

        // The erasure also runs for an unknown entity, because an earlier one may have been interrupted.
        await (Replaces(call) && journal is not null
            ? target.EraseAsync(hold, keepsHold: hold.IsHeld)
            : RepairNews.AnnounceAsync(call.Store, keys.Index, [hold])).ConfigureAwait(false);
        return await new EntityImport(target, header, hold, await ErasedAsync().ConfigureAwait(false))
            .ImportAsync(export, edits).ConfigureAwait(false);

        Task<ErasedEvents?> ErasedAsync() => ErasedEvents.FindAsync(call.Store, keys, keys.Of(header.PersistenceId));
    }

    private static bool Replaces(DataCall call) => call[QueryNames.Mode] == RepairRoutes.Replace;

    private static bool AreSame(ExportedEvent? one, ExportedEvent? other) => one is null || other is null
        ? one == other
        : (one.SequenceNr, one.Timestamp, one.SerializerId, one.Manifest, one.AdapterManifest ?? "")
            == (other.SequenceNr, other.Timestamp, other.SerializerId, other.Manifest, other.AdapterManifest ?? "")
            && (one.Tags ?? []).SequenceEqual(other.Tags ?? []) && one.Bytes.Span.SequenceEqual(other.Bytes.Span);

    private static string NameOf(ExportLine line) =>
        line.Event is { } one ? $"event {one.SequenceNr}" : $"snapshot {line.Snapshot!.SequenceNr}";

    /// <summary>The highest number of the events that projections leave out.</summary>
    private long LastOld => Math.Max(
        erased?.Last ?? 0, Replaces(_call) && _store.Level.HasLives ? target.Seen.Head?.Highest ?? 0 : 0);

    private async Task<string> PlanAsync(StagedExport export, bool isNewJournal)
    {
        var stored = Replaces(_call) ? await target.StoredAsync().ConfigureAwait(false) : null;
        var projections = await ProjectionRows.NamesAsync(_store, target.Keys.Name).Where(GetsEventsAsync).ToListAsync()
            .ConfigureAwait(false);
        return $"{export.Name} adds {Amount} to {target.Named}. "
            + (isNewJournal ? "The store has no such journal yet, so it is created. " : "")
            + (stored is null ? "" : $"What is stored of it now is erased first: {stored}. ")
            + (_firstGap is { } gap ? $"Event {gap} is missing, and no snapshot covers it. " : "")
            + target.AboutActor
            + (LastOld == 0 || _events == _newEvents
                ? ""
                : $"Projections do not count the events up to number {LastOld} again, and warn if those have changed. ")
            + (_newEvents == 0 || projections is []
                ? ""
                : $"These projections get {Counted(_newEvents, "new event")}: {QuotedText.Listed(projections)}."
                    + (_store.Level.HasLives ? "" : " Rebuild those that have handled them before, or they count twice."));
    }

    /// <param name="edits">For the message, because a script sees no plan.</param>
    private async Task<RepairDocument> ImportAsync(StagedExport export, string edits)
    {
        try
        {
            await ReadAsync(export).ConfigureAwait(false);
        }
        catch (Security.RefusalException) when (hold!.IsHeld && !target.Seen.IsHeld && _events + _snapshots == 0
            && !Replaces(_call))
        {
            // The actor has saved a snapshot or deleted events since the first pass.
            await EndHoldAsync(_head ?? 0).ConfigureAwait(false);
            throw;
        }

        await WriteBatchAsync().ConfigureAwait(false);
        await new EventDeletion(_store, _entity, hold!.Fence, JournalSettings.UsualInlineBytesMax, keeps: true)
            .RunAsync(_lastDeleted).ConfigureAwait(false);
        var mayDiffer = erased is not null
            && await erased.WarnIfDifferentAsync(_store, header.HighestSequenceNr).ConfigureAwait(false)
            && await ProjectionRows.NamesAsync(_store, target.Keys.Name).AnyAsync().ConfigureAwait(false);

        // The actor must go on after its deleted events, so the highest number is stored even without them. Without
        // lives, a replacement must not end at a number that the old history had, or the old actor could go on.
        var last = !hold.IsHeld && Replaces(_call) && hold.Head?.Highest >= header.HighestSequenceNr
            ? hold.Head.Value.Highest + 1
            : header.HighestSequenceNr;
        await EndHoldAsync(last).ConfigureAwait(false);
        var isIndexed = _events == 0 || await TryIndexAsync().ConfigureAwait(false);
        return new()
        {
            Count = _events,
            Message = $"Added {Amount} to {target.Named}."
                + (isIndexed ? "" : " They get their offsets once an application uses the journal.")
                + (mayDiffer ? " The events may differ from the erased ones, so rebuild the projections that warn." : "")
                + edits,
        };
    }

    private async Task EndHoldAsync(long highest)
    {
        await StoreAsync(hold!.End(_store, highest, _head ?? 0)).ConfigureAwait(false);
        await OpenRepairs.ForgetAsync(_store, target.Keys.Index, _entity).ConfigureAwait(false);
    }

    private async ValueTask<bool> GetsEventsAsync(string projection, CancellationToken cancellation) =>
        await new ProjectionRows(_store, new(target.Keys.Name, projection)).ReadAsync().ConfigureAwait(false) is { } stored
        && (stored.Tag is null || _tags.Count == TagsKeptMax || _tags.Contains(stored.Tag));

    /// <summary>A cluster that only receives copies has no application that gives the events their offsets.</summary>
    /// <returns>False if that has not ended in time.</returns>
    private async Task<bool> TryIndexAsync()
    {
        _call.BeginStep("assigning offsets");
        var keys = target.Keys;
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
        _call.BeginStep(hold is null ? "checking" : "importing", header.HighestSequenceNr, countsWrites: false);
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
            _call.Advance(1);
            var isDeleted = line.Event?.IsDeleted == true;
            if (isDeleted)
            {
                _lastDeleted = line.Event!.SequenceNr;
            }
            else
            {
                _firstGap ??= line.Event?.SequenceNr > reached + 1 ? reached + 1 : null;
                reached = Math.Max(reached, (line.Event ?? line.Snapshot)!.SequenceNr);
            }

            var numbered = hold is null || line.Event is null ? default(NumberedEvent?) : StoredFormOf(line.Event);
            if (numbered is { } one)
            {
                erased?.Recognize(one);
            }

            // The journal has deleted it too, whether or not it still keeps it.
            if (isDeleted && _lastDeleted <= _head && !(hasStored && stored.Current.Event?.SequenceNr <= _lastDeleted))
            {
                continue;
            }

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
                    : AddAsync(line, numbered))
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
        $"The stored history of {target.Named} is not the beginning of the new one: {how}. Nothing was changed. To erase it "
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
                : record.IsDeleted == true && (line.Event is null || previous?.Event is { IsDeleted: not true })
                    ? "Only the first events can be deleted ones."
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

    private static NumberedEvent StoredFormOf(ExportedEvent record) => new(record.SequenceNr, new StoredEvent
    {
        Timestamp = record.Timestamp.UtcTicks,
        Writer = record.Writer ?? "",
        AdapterManifest = record.AdapterManifest ?? "",
        Type = TypeOf(record),
        Payload = UnsafeByteOperations.UnsafeWrap(record.Bytes),
        Tags = { (record.Tags ?? []).Distinct() },
    });

    private static PayloadType TypeOf(ExportedEvent record) =>
        new() { SerializerId = record.SerializerId, Manifest = record.Manifest };

    /// <param name="numbered">The line's event, if it is to be written.</param>
    private async Task AddAsync(ExportLine line, NumberedEvent? numbered)
    {
        (line.Event is null ? ref _snapshots : ref _events)++;
        if (line.Event?.SequenceNr > LastOld)
        {
            _newEvents++;
            _tags.UnionWith((line.Event.Tags ?? []).Take(TagsKeptMax - _tags.Count));
        }

        if (hold is not null && line.Snapshot is { } record)
        {
            var snapshot = new StoredSnapshot(
                record.SequenceNr, record.Timestamp.UtcTicks, TypeOf(record), record.Bytes.ToArray());
            await StoreAsync(await new SnapshotRows(_store, _entity)
                .PrepareAsync(snapshot, JournalSettings.UsualInlineBytesMax, hold.Author).ConfigureAwait(false))
                .ConfigureAwait(false);
        }
        else if (numbered is { } one)
        {
            _batch.Add(one);
            if (_batch.Count == EventsAtOnce || (_batchBytes += one.Event.Payload.Length) >= BytesAtOnce)
            {
                await WriteBatchAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task WriteBatchAsync()
    {
        await (_batch.Count > 0 ? WriteAsync(_batch) : Task.CompletedTask).ConfigureAwait(false);
        _batch.Clear();
        _batchBytes = 0;
    }

    private async Task WriteAsync(List<NumberedEvent> events)
    {
        if (RowPlan.Of(_entity, events, JournalSettings.UsualInlineBytesMax) is not { } plan)
        {
            await WriteAsync(events[..(events.Count / 2)]).ConfigureAwait(false);
            await WriteAsync(events[(events.Count / 2)..]).ConfigureAwait(false);
            return;
        }

        var write = await PreparedWrite.OfEventsAsync(_store, _entity, plan, hold!.Author, _head ?? 0)
            .ConfigureAwait(false);
        await StoreAsync(write).ConfigureAwait(false);
        _head = write.Last;
    }

    private async Task StoreAsync(PreparedWrite write)
    {
        if (await _writer.WriteAsync(write).ConfigureAwait(false) is { } refusal)
        {
            throw refusal.Cause is RefusalCause.Fenced or RefusalCause.Behind
                ? Refused(
                    $"Somebody else has changed {target.Named} during the import. Run it again with the mode 'replace'.")
                : Refusals.Of(write, refusal);
        }
    }
}
