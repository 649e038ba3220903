using System.Text;
using Google.Protobuf;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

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
        await foreach (var rows in Store.PagesAsync(ReadModelOf(read.Row)).ConfigureAwait(false))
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

    private static Scan ReadModelOf(ProjectionRow row) =>
        new(KeyRange.Prefix(row.ReadModelPrefix)) { Content = ScanContent.Keys, Limit = KeysClearedAtOnce };

    private Compare Unchanged(StoredProjection read) => StoreCalls.Unchanged(Keys.Control, read.Revision);

    private async Task CreateAsync(KvProjection own)
    {
        var row = own.ToRow();
        row.IsPaused = row.FoundKeys = own.ReadModelPrefix is not null
            && await Store.PagesAsync(ReadModelOf(row)).AnyAsync(rows => !rows.IsEmpty).ConfigureAwait(false);
        Put[] puts = [new(Keys.Control, row.ToByteArray()), new(Keys.Listed, Encoding.UTF8.GetBytes(own.Name))];
        await Store.CommitAsync([StoreCalls.Unchanged(Keys.Control, null)], puts).ConfigureAwait(false);
    }
}
