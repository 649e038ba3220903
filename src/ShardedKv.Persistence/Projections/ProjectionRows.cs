using System.Collections.Immutable;
using System.Text;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Deletions;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Index;
using ShardedKv.Persistence.Queries;

namespace ShardedKv.Persistence.Projections;

/// <summary>A projection's row as it was read.</summary>
internal sealed record StoredProjection(ProjectionRow Row, Revision Revision)
{
    public string? Tag => Row.Tag.Length == 0 ? null : Row.Tag;

    /// <summary>The definition of a rebuild whose slices may run; null if there is none.</summary>
    public StoredProjection? Next =>
        Row is { Next: { } next, IsCopying: false, HasLeftovers: false } ? new(next, Revision) : null;

    /// <summary>What tools pass as its revision. It changes with a pause, a rebuild and a new version. The row's own
    /// revision also changes with each step of a rebuild, so nobody could cancel one at the revision that they saw.
    /// </summary>
    public long Stamp => (2 * (Newest.BeganAt + Newest.Rebuilds + Newest.Version)) + (Row.IsPaused ? 1 : 0);

    private ProjectionRow Newest => Row.Next ?? Row;

    /// <summary>If it has never been allowed to begin, the keys under its prefix are somebody else's.</summary>
    public bool HasBegun => !Row.FoundKeys;

    /// <summary>Why the projection has paused itself; null if it has not.</summary>
    public string? Obstacle => !Row.FoundKeys ? null
        : Row.Rival.Length > 0
        ? $"The prefix '{Row.ReadModelPrefix}' overlaps that of {Row.Rival}, so a rebuild of one would delete keys of "
            + "the other. Give this one another prefix and rebuild it, or delete one of them."
        : $"The prefix '{Row.ReadModelPrefix}' had keys before the projection's first event, so events could count "
            + "twice. Rebuild the projection to delete those keys, or resume it to keep them.";
}

/// <summary>Reads and changes what is stored about one projection.</summary>
/// <remarks>Every write compares the projection's row. So a member that has missed a pause or a rebuild writes nothing,
/// whether or not it still holds a lock.</remarks>
internal sealed record ProjectionRows(StoreCalls Store, ProjectionKeys Keys)
{
    /// <summary>So many of the longest keys fit into a transaction.</summary>
    private const int KeysClearedAtOnce = 200;

    /// <summary>The rows of a rebuild's slices.</summary>
    public ProjectionRows OfRebuild => this with { Keys = Keys.OfRebuild };

    /// <summary>The names of a journal's projections, in order.</summary>
    public static IAsyncEnumerable<string> NamesAsync(StoreCalls store, string journal) => store
        .PagesAsync(new Scan(ProjectionKeys.ListOf(journal)))
        .SelectMany(rows => rows.Select(row => Encoding.UTF8.GetString(row.Value.Span)));

    public static SliceRow SliceIn(Found? found) => found is null ? new() : SliceRow.Parser.ParseFrom(found.Value.Span);

    public static GateRow? GateIn(Found? found) => found is null ? null : GateRow.Parser.ParseFrom(found.Value.Span);

    /// <summary>It reads no event, and so needs no actor system.</summary>
    public async Task<KvProjectionStatus> StatusAsync(string name, StoredProjection stored, JournalKeys journal)
    {
        var unnoted = await UnnotedAsync(stored, journal).ConfigureAwait(false);
        var slices = await SlicesAsync(stored).ConfigureAwait(false);
        var notes = await new ProjectionNotes(this, stored).ListAsync().ConfigureAwait(false);
        var offset = slices.Min(slice => slice.Offset);
        unnoted.ForEach(warning => notes.Add(Keys, warning));
        var waiting = await FirstAfterAsync(offset, stored, journal).ConfigureAwait(false);
        var (percent, replayStops) = await ReplayAsync(stored, offset).ConfigureAwait(false);
        var stuck = notes.Stuck(slices).Concat(replayStops.Select(stop => stop with
        {
            Error = "The rebuild keeps failing until you correct the cause, skip the event or cancel it. The old read "
                + $"model stays in use. {stop.Error}",
        })).FirstOrDefault();
        return new KvProjectionStatus
        {
            Name = name,
            IsPaused = stored.Row.IsPaused,
            Offset = offset,
            Version = stored.Row.Version,

            // The writer's clock may be ahead, but only a projection that has caught up has no lag.
            Lag = TimeSpan.FromTicks(waiting is null ? 0 : Math.Max(1, DateTime.UtcNow.Ticks - waiting.Stamp)),
            Error = stored.Obstacle ?? stuck?.Error ?? notes.Refusal(stored.Revision),
            FailedOffset = stored.Obstacle is null ? stuck?.Event?.Offset : null,
            Warning = notes.Warning(),
            RebuiltPercent = stored.Row.Next is not null ? percent : stored.Row.IsCopying ? 100 : null,
        };
    }

    /// <summary>The errors that hold up the slices, and then those that hold up a rebuild.</summary>
    public async Task<List<SliceStop>> StopsAsync(StoredProjection stored)
    {
        var notes = await new ProjectionNotes(this, stored).ListAsync().ConfigureAwait(false);
        var (_, replayStops) = await ReplayAsync(stored, 0).ConfigureAwait(false);
        return [.. notes.Stuck(await SlicesAsync(stored).ConfigureAwait(false)), .. replayStops];
    }

    public async Task<bool> HasLevelAsync() =>
        await IStoreInternals.Of(Store.Store).GetLevelAsync(Store.Cancellation).ConfigureAwait(false)
            >= FeatureLevels.ReadModels;

    /// <summary>The value of <see cref="ProjectionRow.BeganAt"/> for a read model that begins now.</summary>
    public async Task<long> NowAsync(JournalKeys journal) => await HasLevelAsync().ConfigureAwait(false)
        ? await Store.ShardRevisionAsync(journal.Index.State).ConfigureAwait(false)
        : 0;

    /// <summary>The warnings that no slice may have noted: events have left the index before the projection got there,
    /// a slice has passed over kept events, or an entity has come back with other events.</summary>
    public async Task<List<UnnotedWarning>> UnnotedAsync(StoredProjection stored, JournalKeys journal)
    {
        var (list, beganAt) = (IndexList.Of(journal, stored.Tag).Pages, stored.Row.BeganAt);
        var removed = await IndexCleaner.RemovedAsync(Store, journal.Index, list, beganAt).ConfigureAwait(false);
        var marks = await Store.GetManyAsync([journal.Index.Differs, journal.Index.DiffersIn(IndexKeys.HashOf(list))])
            .ConfigureAwait(false);
        var slices = await SlicesAsync(stored).ConfigureAwait(false);
        var behind = await GapOfKeptEventsAsync(stored, slices, journal).ConfigureAwait(false);
        var slowest = slices.Min(slice => slice.Offset);
        var gap = removed > slowest ? (behind?.First ?? slowest + 1, Math.Max(removed, behind?.Last ?? 0)) : behind;
        List<UnnotedWarning> warnings = gap is var (first, last) ? [new(NoteKind.Gap, first, last)] : [];
        if (marks.OfType<Found>().Where(mark => JournalKeys.NumberOf(mark.Value.Span) >= beganAt)
            .Max(mark => (long?)mark.Revision.Value) is { } differsAt)
        {
            warnings.Add(new(NoteKind.OtherEvents, 0, differsAt));
        }

        return warnings;
    }

    /// <summary>The offsets at which slices without <see cref="SliceRow.ReadsKeptEvents"/> may have passed over kept
    /// events.</summary>
    public async Task<(long First, long Last)?> GapOfKeptEventsAsync(
        StoredProjection stored, SliceRow[] slices, JournalKeys journal)
    {
        var last = slices.Max(slice => slice.ReadsKeptEvents ? 0 : slice.Offset);
        return last > stored.Row.StartOffset
            && await new KeptEvents(Store, journal).SizesAsync().ConfigureAwait(false) is var sizes
            && Array.Exists(sizes, size => size != default)
            ? (stored.Row.StartOffset + 1, last)
            : null;
    }

    /// <summary>Whether the projection has handled all of its events up to an offset at the end of an index update.
    /// </summary>
    /// <returns>False too if its row has changed since it was read, because it may have other slices now.</returns>
    public async Task<bool> HasPassedAsync(long offset, StoredProjection stored, JournalKeys journal)
    {
        var slowest = (await SlicesAsync(stored).ConfigureAwait(false)).Min(slice => slice.Offset);
        return !stored.Row.IsClearing && (slowest >= offset
            || await FirstAfterAsync(slowest, stored, journal).ConfigureAwait(false) is not { } next
            || next.LastOffset > offset)
            && (await ReadGateAsync().ConfigureAwait(false) is not { } gate
                || gate.Applied == gate.Writes || gate.Event.Offset > offset)
            && (await ReadAsync().ConfigureAwait(false))?.Revision == stored.Revision;
    }

    /// <returns>Null if the projection has no event after the offset.</returns>
    public ValueTask<RowPointer?> FirstAfterAsync(long offset, StoredProjection stored, JournalKeys journal) => Store
        .PagesAsync(new Scan(IndexList.Of(journal, stored.Tag).Pages.Between(offset + 1)) { Limit = 1 })
        .SelectMany(pages => pages.SelectMany(page => IndexPage.Parser.ParseFrom(page.Value.Span).Pointers))
        .FirstOrDefaultAsync(pointer => pointer.LastOffset > offset);

    /// <returns>Null if no member has started the projection, or it was deleted.</returns>
    public async Task<StoredProjection?> ReadAsync() => (await ReadWithShardAsync().ConfigureAwait(false)).Stored;

    /// <summary>Also gives the revision that the projection's shard had.</summary>
    public async Task<(StoredProjection? Stored, long ShardRevision)> ReadWithShardAsync()
    {
        var get = new Get(Keys.Control);
        var reply = await Store.AskAsync(get).ConfigureAwait(false);
        StoredProjection? stored = StoreCalls.FoundIn(get, reply) is { } found
            ? new(ProjectionRow.Parser.ParseFrom(found.Value.Span), found.Revision)
            : null;
        return (stored, reply.Mark?.Revision.Value ?? 0);
    }

    public async Task<SliceRow[]> SlicesAsync(StoredProjection stored) =>
        Array.ConvertAll(await FindSlicesAsync(stored).ConfigureAwait(false), SliceIn);

    public async Task<SliceRow> ReadSliceAsync(int slice) =>
        SliceIn(await Store.GetAsync(Keys.Slice(slice)).ConfigureAwait(false));

    /// <returns>Null if the gate is open.</returns>
    public async Task<GateRow?> ReadGateAsync() => GateIn(await Store.GetAsync(Keys.Gate).ConfigureAwait(false));

    /// <exception cref="JobTakenOverException">The projection's row has changed.</exception>
    public async Task CheckUnchangedAsync(StoredProjection read)
    {
        // A restore can bring another row with the same revision, which the comparisons of the commits would miss.
        var now = await ReadAsync().ConfigureAwait(false);
        _ = (Keys.IsOfRebuild ? now?.Next : now) == read ? 0 : throw new JobTakenOverException();
    }

    /// <summary>Runs a transaction that commits only while the projection's row stays.</summary>
    /// <inheritdoc cref="CheckUnchangedAsync" path="/exception"/>
    public Task TransactAsync(StoredProjection read, Func<KvTransaction, Task> body) => Store.Store.TransactAsync(
        async transaction => await (
            (await transaction.ReadAsync(Keys.Control).ConfigureAwait(false))?.Revision == read.Revision
                ? body(transaction)
                : throw new JobTakenOverException()).ConfigureAwait(false),
        Store.Cancellation);

    /// <summary>Stores a new projection, unless another member has done so.</summary>
    public async Task CreateAsync(ProjectionRow row, JournalKeys journal)
    {
        var notes = await ProjectionNotes.AtBeginningAsync(this, journal, row.StartOffset).ConfigureAwait(false);
        var listed = new Put(Keys.Listed, Encoding.UTF8.GetBytes(Keys.Name));
        row.BeganAt = await NowAsync(journal).ConfigureAwait(false);
        row.IsPaused = row.FoundKeys = row.ReadModelPrefix.Length > 0
            && await HasKeysAsync(ReadModelOf(row)).ConfigureAwait(false);
        await Store.CommitAsync(
            [StoreCalls.Unchanged(Keys.Control, null)], [.. PutsOf(ProjectionChanges.Beginning(row)), listed, .. notes])
            .ConfigureAwait(false);
    }

    /// <summary>Even an equal row makes all members stop, and begin again.</summary>
    /// <returns>False if the row may have changed since it was read.</returns>
    public Task<bool> ReplaceAsync(StoredProjection read, ProjectionRow next, params KvRequest[] also) =>
        Store.CommitAsync([Unchanged(read)], [new Put(Keys.Control, next.ToByteArray()), .. also]);

    /// <summary>Changes the projection's row together with its slices.</summary>
    /// <returns>False if one of them has changed since it was read.</returns>
    public async Task<bool> ChangeAsync(
        StoredProjection read, Func<ProjectionState, ProjectionState> change, params KvRequest[] also)
    {
        var found = await FindSlicesAsync(read).ConfigureAwait(false);
        var isDone = await TryChangeAsync(read, found, change, [], also).ConfigureAwait(false);

        // Busy slices would win every time, so they are made to stop for a moment.
        _ = isDone || await ReplaceAsync(read, read.Row).ConfigureAwait(false);
        return isDone;
    }

    /// <inheritdoc cref="ChangeAsync"/>
    /// <param name="found">The slices as they were read.</param>
    public Task<bool> TryChangeAsync(
        StoredProjection read, Found?[] found, Func<ProjectionState, ProjectionState> change,
        IEnumerable<Compare> comparisons, IEnumerable<KvRequest> also)
    {
        var next = change(new(read.Row, Array.ConvertAll(found, SliceIn)));
        var surplus = Enumerable.Range(0, found.Length).Skip(next.Slices.Length).Select(Keys.Slice);
        var slices = found.Select((one, slice) => StoreCalls.Unchanged(Keys.Slice(slice), one?.Revision));
        return Store.CommitAsync(
            [Unchanged(read), .. slices, .. comparisons],
            [.. PutsOf(next), .. surplus.Select(key => new Delete(key)), .. also]);
    }

    /// <summary>Deletes everything but the read model. The row goes last, so that a second call can finish.</summary>
    /// <param name="read">It must be paused.</param>
    public async Task<bool> DeleteAsync(StoredProjection read)
    {
        var slices = Enumerable.Range(0, KvProjection.SlicesMax)
            .SelectMany(one => (Key[])[Keys.Slice(one), Keys.Signal(one)]);
        Key[] keys = [Keys.Control, Keys.Listed, Keys.Gate, .. slices, .. ProjectionNotes.AllKeys(Keys)];
        return await DeleteAllAsync(read, [Keys.Skips.All, Keys.Plans]).ConfigureAwait(false)
            && await Store.CommitAsync([Unchanged(read)], keys.Select(key => new Delete(key))).ConfigureAwait(false);
    }

    /// <summary>Notes why a slice is stuck at an offset, unless it has moved on.</summary>
    public async Task NoteErrorAsync(StoredProjection read, int slice, SliceRow noted)
    {
        var key = Keys.Slice(slice);
        var found = await Store.GetAsync(key).ConfigureAwait(false);
        if (SliceIn(found) is var stored && stored.Offset == noted.Offset && stored.Error != noted.Error)
        {
            var stuck = new SliceRow(stored) { Error = noted.Error, Failed = noted.Failed };
            (stuck.Details, stuck.DetailedError) = (noted.Details, noted.DetailedError);
            Compare[] unchanged = [Unchanged(read), StoreCalls.Unchanged(key, found?.Revision)];
            await Store.CommitAsync(unchanged, [new Put(key, stuck.ToByteArray())]).ConfigureAwait(false);
        }
    }

    /// <summary>Deletes the read model. A range delete could arrive late, and hit the new one.</summary>
    /// <remarks>The build of an index can add an entry after the listing and before its value is deleted. So the
    /// listing is repeated until it finds nothing.</remarks>
    /// <returns>False if the projection's row has changed meanwhile.</returns>
    public async Task<bool> ClearAsync(StoredProjection read)
    {
        while (await HasKeysAsync(ReadModelOf(read.Row)).ConfigureAwait(false))
        {
            if (!await DeleteAllAsync(read, ReadModelOf(read.Row)).ConfigureAwait(false))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Whether a member with this version has started the projection, and still runs.</summary>
    public async Task<bool> IsPresentAsync(int version) =>
        await Store.AskAsync(new GetLock(Keys.Presence(version))).ConfigureAwait(false) switch
        {
            NotFound => false,
            LockTaken => true,
            var failure => throw KvPersistenceException.Of("Cannot read from the store", failure),
        };

    public async Task WaitForChangeAsync(StoredProjection read)
    {
        var changed = new ChangeSignal(Store, KeyRange.Only(Keys.Control));
        while (await ReadAsync().ConfigureAwait(false) == read)
        {
            await changed.WaitAsync().ConfigureAwait(false);
        }
    }

    public Compare Unchanged(StoredProjection read) => StoreCalls.Unchanged(Keys.Control, read.Revision);

    public Task<Found?[]> FindSlicesAsync(StoredProjection stored) =>
        Store.GetManyAsync([.. Enumerable.Range(0, stored.Row.Slices).Select(Keys.Slice)]);

    public IEnumerable<Put> PutsOf(SliceRow[] slices) =>
        slices.Select((row, slice) => new Put(Keys.Slice(slice), row.ToByteArray()));

    /// <returns>False if the projection's row has changed meanwhile.</returns>
    public ValueTask<bool> DeleteAllAsync(StoredProjection read, KeyRange[] ranges) => KeysIn(ranges).AllAsync(
        async (rows, _) =>
            await Store.CommitAsync([Unchanged(read)], rows.Select(row => new Delete(row.Key))).ConfigureAwait(false));

    private static KeyRange[] ReadModelOf(ProjectionRow row) =>
        [KeyRange.Prefix(row.ReadModelPrefix), CollectionKeys.ContentsUnder(row.ReadModelPrefix)];

    private IEnumerable<Put> PutsOf(ProjectionState state) =>
        PutsOf(state.Slices).Append(new Put(Keys.Control, state.Row.ToByteArray()));

    private ValueTask<bool> HasKeysAsync(KeyRange[] ranges) => KeysIn(ranges).AnyAsync();

    private IAsyncEnumerable<ImmutableArray<ScannedRow>> KeysIn(KeyRange[] ranges) => ranges.ToAsyncEnumerable()
        .SelectMany(range =>
            Store.PagesAsync(new Scan(range) { Content = ScanContent.Keys, Limit = KeysClearedAtOnce }))
        .Where(rows => !rows.IsEmpty);

    /// <param name="end">The offset that the usual slices have reached.</param>
    /// <returns>How many of those events a rebuild has replayed, from 0 to 99, and what holds it up.</returns>
    private async Task<(int Percent, List<SliceStop> Stops)> ReplayAsync(StoredProjection stored, long end)
    {
        if (stored.Next is not { } next)
        {
            return (0, []);
        }

        var slices = await OfRebuild.SlicesAsync(next).ConfigureAwait(false);
        var notes = await new ProjectionNotes(OfRebuild, next).ListAsync().ConfigureAwait(false);
        var start = next.Row.StartOffset;
        var share = (slices.Average(slice => slice.Offset) - start) / Math.Max(1, end - start);
        return ((int)Math.Clamp(100 * share, 0, 99), [.. notes.Stuck(slices)]);
    }
}
