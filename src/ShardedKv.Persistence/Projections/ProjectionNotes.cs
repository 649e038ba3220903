using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;

namespace ShardedKv.Persistence.Projections;

/// <summary>Stores what a member has noticed about a projection, so that all members see it.</summary>
/// <remarks>Notes have keys of their own. In a slice's row they would conflict with its running transaction.</remarks>
internal sealed record ProjectionNotes(ProjectionRows Rows, StoredProjection Stored)
{
    /// <summary>A refusal must be repeated within this time, so that it goes with its member.</summary>
    public static readonly TimeSpan RefusalLifetime = TimeSpan.FromSeconds(30);

    public static IEnumerable<Key> AllKeys(ProjectionKeys keys) =>
        from kind in Enum.GetValues<NoteKind>()
        from slice in Enumerable.Range(0, kind is NoteKind.Refusal or NoteKind.OtherEvents ? 1 : KvProjection.SlicesMax)
        select keys.Note(kind, slice);

    /// <summary>The writes that leave a new or rebuilt projection without notes. It begins with a gap if the index
    /// has unmarked removals, because nobody knows which of those events it would have got.</summary>
    public static async Task<KvRequest[]> AtBeginningAsync(ProjectionRows rows, JournalKeys journal, long startOffset)
    {
        var cleaned = await rows.Store.GetAsync(journal.Index.Cleaned).ConfigureAwait(false);
        var (index, _) = await IndexProgress.StateAsync(rows.Store, journal).ConfigureAwait(false);
        var gap = new ProjectionNote { FirstOffset = 1, LastOffset = index.LastOffset };
        var gapKey = startOffset == 0 && IndexCleaner.HasUnmarkedRemovals(cleaned)
            ? rows.Keys.Note(NoteKind.Gap, 0)
            : (Key?)null;
        return [.. AllKeys(rows.Keys).Select(
            KvRequest (key) => key == gapKey ? new Put(key, gap.ToByteArray()) : new Delete(key))];
    }

    public async Task<NoteList> ListAsync() => new(await Rows.Store.PagesAsync(new Scan(Rows.Keys.Notes))
        .SelectMany(rows => rows.Select(row => (row.Key, ProjectionNote.Parser.ParseFrom(row.Value.Span))))
        .ToListAsync().ConfigureAwait(false));

    /// <summary>Widens a slice's warning to these offsets. A dismissed one returns only for later offsets.</summary>
    /// <returns>Whether the slice had no such warning.</returns>
    /// <exception cref="JobTakenOverException">The projection has changed, so the slice must not go on.</exception>
    public async Task<bool> WarnAsync(NoteKind kind, int slice, long first, long last)
    {
        var key = Rows.Keys.Note(kind, slice);
        while (await Rows.Store.GetAsync(key).ConfigureAwait(false) is var found
            && (found is null ? null : ProjectionNote.Parser.ParseFrom(found.Value.Span)) is var before
            && !(before?.LastOffset >= last))
        {
            var isNew = before is not { IsDismissed: false };
            var note = new ProjectionNote { FirstOffset = isNew ? first : before!.FirstOffset, LastOffset = last };
            Compare[] unchanged = [Rows.Unchanged(Stored), StoreCalls.Unchanged(key, found?.Revision)];
            if (await Rows.Store.CommitAsync(unchanged, [new Put(key, note.ToByteArray())]).ConfigureAwait(false))
            {
                return isNew;
            }

            _ = (await Rows.ReadAsync().ConfigureAwait(false))?.Revision == Stored.Revision
                ? 0
                : throw new JobTakenOverException();
        }

        return false;
    }

    /// <summary>Takes over a slice whose stored row lacks <see cref="SliceRow.ReadsKeptEvents"/>. Its writer has passed
    /// over kept events, so the slice has a gap if the journal has kept any.</summary>
    public async Task AdoptAsync(int slice, JournalKeys journal)
    {
        var key = Rows.Keys.Slice(slice);
        var found = await Rows.Store.GetAsync(key).ConfigureAwait(false);
        if (found is null || ProjectionRows.SliceIn(found) is not { ReadsKeptEvents: false } row)
        {
            return;
        }

        if (await Rows.GapOfKeptEventsAsync(Stored, [row], journal).ConfigureAwait(false) is var (first, last))
        {
            await WarnAsync(NoteKind.Gap, slice, first, last).ConfigureAwait(false);
        }

        await Rows.Store.CommitAsync(
            [Rows.Unchanged(Stored), StoreCalls.Unchanged(key, found.Revision)],
            [new Put(key, new SliceRow(row) { ReadsKeptEvents = true }.ToByteArray())]).ConfigureAwait(false);
    }

    /// <returns>False if a warning has changed meanwhile.</returns>
    public async Task<bool> DismissAsync(JournalKeys journal)
    {
        foreach (var (kind, first, last) in await Rows.UnnotedAsync(Stored, journal).ConfigureAwait(false))
        {
            try
            {
                await WarnAsync(kind, slice: 0, first, last).ConfigureAwait(false);
            }
            catch (JobTakenOverException)
            {
                return false;
            }
        }

        var warnings = (await ListAsync().ConfigureAwait(false)).Warnings.ToList();
        return await Rows.Store.CommitAsync(
            warnings.Select(one => new Compare(one.Key, new IfValue(one.Note.ToByteArray())))
                .Append(Rows.Unchanged(Stored)),
            warnings.Select(one => new Put(one.Key, new ProjectionNote(one.Note) { IsDismissed = true }.ToByteArray())))
            .ConfigureAwait(false);
    }

    public Task HangAsync(int slice, EventName failed, string error) => CommitAsync(
        new Put(Rows.Keys.Note(NoteKind.Hang, slice), new ProjectionNote { Event = failed, Text = error }.ToByteArray()));

    public Task EndHangAsync(int slice) => CommitAsync(new Delete(Rows.Keys.Note(NoteKind.Hang, slice)));

    public Task RefuseAsync(string obstacle)
    {
        var note = new ProjectionNote { Text = obstacle, Revision = Stored.Revision.Value };
        return CommitAsync(
            new Put(Rows.Keys.Note(NoteKind.Refusal, 0), note.ToByteArray()) { ExpiresAfter = RefusalLifetime });
    }

    private Task<bool> CommitAsync(KvRequest write) => Rows.Store.CommitAsync([Rows.Unchanged(Stored)], [write]);
}

/// <summary>A warning that follows from other rows than the projection's notes.</summary>
internal readonly record struct UnnotedWarning(NoteKind Kind, long First, long Last);

/// <summary>What holds up a slice.</summary>
/// <param name="Event">Null if the error is about no event.</param>
/// <param name="Details">The error with its stack trace, if that is known.</param>
internal sealed record SliceStop(string Error, EventName? Event, string? Details);

/// <summary>A projection's notes as they were read, and what they mean.</summary>
internal sealed record NoteList(List<(Key Key, ProjectionNote Note)> All)
{
    public IEnumerable<(Key Key, ProjectionNote Note)> Warnings => All.Where(
        one => !one.Note.IsDismissed && ProjectionKeys.KindOf(one.Key) is not (NoteKind.Hang or NoteKind.Refusal));

    public static string TextOf(NoteKind kind, long first, long last) => kind switch
    {
        NoteKind.Gap =>
            $"Events from offset {first} to {last} may be missing in the read model, because they were deleted or erased "
            + "before the projection got to them. The settings keep-deleted-events and kept-size-max keep more.",
        NoteKind.OtherEvents =>
            "An entity was erased, and then imported or restored with events that may differ from the erased ones. The "
            + "projection has left them out, so that none counts twice. Rebuild it to count exactly those.",
        _ => $"An older version has handled events up to offset {last} after this version had taken over. Rebuild the "
            + "projection if their results differ.",
    };

    /// <summary>Adds a warning to this list only, unless a stored note reaches as far.</summary>
    public void Add(ProjectionKeys keys, UnnotedWarning warning)
    {
        var (kind, first, last) = warning;
        if (!All.Exists(one => ProjectionKeys.KindOf(one.Key) == kind && one.Note.LastOffset >= last))
        {
            All.Add((keys.Note(kind, 0), new ProjectionNote { FirstOffset = first, LastOffset = last }));
        }
    }

    /// <summary>The errors that hold up slices now.</summary>
    public IEnumerable<SliceStop> Stuck(SliceRow[] slices) => All
        .Where(one => ProjectionKeys.KindOf(one.Key) == NoteKind.Hang
            && one.Note.Event.Offset > slices.ElementAtOrDefault(one.Key.Span[^1])?.Offset)
        .Select(one => new SliceStop(one.Note.Text, one.Note.Event, null))
        .Concat(slices.Where(slice => slice.Error.Length > 0).Select(slice =>
            new SliceStop(slice.Error, slice.Failed, slice.DetailedError == slice.Error ? slice.Details : null)));

    public string? Refusal(Revision current) => All.Find(
        one => ProjectionKeys.KindOf(one.Key) == NoteKind.Refusal && one.Note.Revision == current.Value).Note?.Text;

    public string? Warning() => string.Join(
        ' ',
        from one in Warnings
        group one.Note by ProjectionKeys.KindOf(one.Key) into notes
        select TextOf(notes.Key, notes.Min(note => note.FirstOffset), notes.Max(note => note.LastOffset)))
        is { Length: > 0 } text ? text : null;
}
