using System.Collections.Immutable;
using System.Text;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Queries;

namespace ShardedKv.Persistence.Projections;

/// <summary>A projection's row as it was read.</summary>
internal sealed record StoredProjection(ProjectionRow Row, Revision Revision)
{
    public string? Tag => Row.Tag.Length == 0 ? null : Row.Tag;

    /// <summary>Why the projection has paused itself; null if it has not.</summary>
    public string? Obstacle => Row.FoundKeys
        ? $"The prefix '{Row.ReadModelPrefix}' had keys before the projection's first event, so events could count "
            + "twice. Call RebuildAsync to delete those keys, or ResumeAsync to keep them."
        : null;
}

/// <summary>Reads and changes what is stored about one projection.</summary>
/// <remarks>Every write compares the projection's row. So a member that has missed a pause or a rebuild writes nothing,
/// whether or not it still holds a lock.</remarks>
internal sealed record ProjectionRows(StoreCalls Store, ProjectionKeys Keys)
{
    /// <summary>So many of the longest keys fit into a transaction.</summary>
    private const int KeysClearedAtOnce = 200;

    /// <summary>The names of a journal's projections, in order.</summary>
    public static IAsyncEnumerable<string> NamesAsync(StoreCalls store, string journal) => store
        .PagesAsync(new Scan(ProjectionKeys.ListOf(journal)))
        .SelectMany(rows => rows.Select(row => Encoding.UTF8.GetString(row.Value.Span)));

    /// <summary>It reads no event, and so needs no actor system.</summary>
    public async Task<KvProjectionStatus> StatusAsync(string name, StoredProjection stored, JournalKeys journal)
    {
        var found = await Store.GetManyAsync([.. Enumerable.Range(0, stored.Row.Slices).Select(Keys.Slice)])
            .ConfigureAwait(false);
        var slices = Array.ConvertAll(found, SliceIn);
        var offset = slices.Min(slice => slice.Offset);
        var waiting = await FirstAfterAsync(offset, stored, journal).ConfigureAwait(false);
        return new KvProjectionStatus
        {
            Name = name,
            IsPaused = stored.Row.IsPaused,
            Offset = offset,

            // The writer's clock may be ahead, but only a projection that has caught up has no lag.
            Lag = TimeSpan.FromTicks(waiting is null ? 0 : Math.Max(1, DateTime.UtcNow.Ticks - waiting.Stamp)),
            Error = stored.Obstacle ?? Array.Find(slices, slice => slice.Error.Length > 0)?.Error,
        };
    }

    /// <returns>Null if the projection has no event after the offset.</returns>
    public ValueTask<RowPointer?> FirstAfterAsync(long offset, StoredProjection stored, JournalKeys journal) => Store
        .PagesAsync(new Scan(IndexList.Of(journal, stored.Tag).Pages.Between(offset + 1)) { Limit = 1 })
        .SelectMany(pages => pages.SelectMany(page => IndexPage.Parser.ParseFrom(page.Value.Span).Pointers))
        .FirstOrDefaultAsync(pointer => pointer.LastOffset > offset);

    /// <param name="own">It is stored if the projection is new. Null if this member does not run it.</param>
    /// <returns>Null if no member has started the projection.</returns>
    public async Task<StoredProjection?> ReadAsync(KvProjection? own = null)
    {
        var found = await Store.GetAsync(Keys.Control).ConfigureAwait(false);
        if (found is null && own is not null)
        {
            await CreateAsync(own).ConfigureAwait(false);
            found = await Store.GetAsync(Keys.Control).ConfigureAwait(false);
        }

        return found is null ? null : new(ProjectionRow.Parser.ParseFrom(found.Value.Span), found.Revision);
    }

    public async Task<SliceRow> ReadSliceAsync(int slice) =>
        SliceIn(await Store.GetAsync(Keys.Slice(slice)).ConfigureAwait(false));

    public static SliceRow SliceIn(Found? found) => found is null ? new() : SliceRow.Parser.ParseFrom(found.Value.Span);

    /// <param name="startsAnew">Whether all offsets are deleted too.</param>
    /// <returns>False if the row may have changed since it was read.</returns>
    public Task<bool> ReplaceAsync(StoredProjection read, ProjectionRow next, bool startsAnew = false)
    {
        var offsets = Enumerable.Range(0, startsAnew ? read.Row.Slices : 0).Select(Keys.Slice);
        return Store.CommitAsync(
            [Unchanged(read)], [new Put(Keys.Control, next.ToByteArray()), .. offsets.Select(key => new Delete(key))]);
    }

    /// <summary>Notes why a slice is stuck at an offset, unless it has moved on.</summary>
    public async Task NoteErrorAsync(StoredProjection read, int slice, SliceRow stuck)
    {
        var key = Keys.Slice(slice);
        var found = await Store.GetAsync(key).ConfigureAwait(false);
        if (SliceIn(found) is var stored && stored.Offset == stuck.Offset && stored.Error != stuck.Error)
        {
            Compare[] unchanged = [Unchanged(read), StoreCalls.Unchanged(key, found?.Revision)];
            await Store.CommitAsync(unchanged, [new Put(key, stuck.ToByteArray())]).ConfigureAwait(false);
        }
    }

    /// <summary>Deletes the read model for a rebuild. A range delete could arrive late, and hit the new one.</summary>
    public async Task ClearAsync(StoredProjection read)
    {
        await foreach (var rows in ReadModelOf(read.Row).ConfigureAwait(false))
        {
            var deletes = rows.Select(row => new Delete(row.Key));
            if (!await Store.CommitAsync([Unchanged(read)], deletes).ConfigureAwait(false))
            {
                return;
            }
        }

        await ReplaceAsync(read, new ProjectionRow(read.Row) { IsClearing = false }).ConfigureAwait(false);
    }

    public async Task WaitForChangeAsync(StoredProjection read)
    {
        var changed = new ChangeSignal(Store, KeyRange.Only(Keys.Control));
        while ((await ReadAsync().ConfigureAwait(false))?.Revision == read.Revision)
        {
            await changed.WaitAsync().ConfigureAwait(false);
        }
    }

    private IAsyncEnumerable<ImmutableArray<ScannedRow>> ReadModelOf(ProjectionRow row)
    {
        var scan =
            new Scan(KeyRange.Prefix(row.ReadModelPrefix)) { Content = ScanContent.Keys, Limit = KeysClearedAtOnce };
        var collections = scan with { Range = CollectionKeys.ContentsUnder(row.ReadModelPrefix) };
        return Store.PagesAsync(scan).Concat(Store.PagesAsync(collections));
    }

    private Compare Unchanged(StoredProjection read) => StoreCalls.Unchanged(Keys.Control, read.Revision);

    private async Task CreateAsync(KvProjection own)
    {
        var row = own.ToRow();
        row.IsPaused = row.FoundKeys = own.ReadModelPrefix is not null
            && await ReadModelOf(row).AnyAsync(rows => !rows.IsEmpty).ConfigureAwait(false);
        Put[] puts = [new(Keys.Control, row.ToByteArray()), new(Keys.Listed, Encoding.UTF8.GetBytes(own.Name))];
        await Store.CommitAsync([StoreCalls.Unchanged(Keys.Control, null)], puts).ConfigureAwait(false);
    }
}
