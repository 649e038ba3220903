using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Projections;

/// <summary>A projection's row and the rows of all its slices, which change together.</summary>
internal sealed record ProjectionState(ProjectionRow Row, SliceRow[] Slices);

/// <summary>Decides what a projection's rows become when it is created or rebuilt, or its definition changes.</summary>
internal static class ProjectionChanges
{
    /// <summary>Whether a projection had got past an event at one of these earlier times.</summary>
    public static bool Covers(IEnumerable<SliceOffsets> earlier, string persistenceId, long offset) =>
        earlier.Any(one => offset <= one.Offsets[ProjectionKeys.SliceOf(persistenceId, one.Offsets.Count)]);

    /// <summary>Whether the handler had got an event before a rebuild, unless it was skipped. The projection may have
    /// had another start or another tag then.</summary>
    /// <param name="tags">Null if they do not matter.</param>
    public static bool HadGot(ProjectionRow row, string id, long offset, ICollection<string>? tags) => Covers(
        from one in row.BeforeRebuilds
        where offset > one.StartOffset && (one.Tag.Length == 0 || tags?.Contains(one.Tag) != false)
        select one,
        id,
        offset);

    /// <summary>All slices are at the row's start.</summary>
    public static ProjectionState Beginning(ProjectionRow row) => At(row, row.StartOffset);

    /// <param name="own">This member's definition, which replaces the stored one; null if it has none.</param>
    /// <exception cref="InvalidOperationException">The projection cannot be rebuilt.</exception>
    public static ProjectionState Rebuilt(string name, ProjectionState stored, KvProjection? own)
    {
        var before = stored.Row;
        var row = own?.ToRow() ?? new(before) { IsPaused = false, FoundKeys = false };
        row.IsClearing = row.ReadModelPrefix.Length > 0;
        if (!row.IsClearing && row.IsExactlyOnce)
        {
            throw new InvalidOperationException(
                $"The projection '{name}' has no ReadModelPrefix, so a rebuild could not delete its keys, and every "
                + "event would count twice. Give it one, and call this on a member that has started it.");
        }

        row.StartOffset = own is { StartsAtEnd: true } ? before.StartOffset : row.StartOffset;
        (row.Rebuilds, row.HighestVersion) = (before.Rebuilds + 1, row.Version);
        row.BeforeReslicing.Clear();
        row.BeforeRebuilds.Clear();
        row.BeforeRebuilds.Add(Furthest([.. before.BeforeRebuilds, .. before.BeforeReslicing, OffsetsOf(stored)]));
        return Beginning(row);
    }

    /// <summary>The new slices begin where the slowest old one is, and leave out what the others have handled.
    /// </summary>
    public static ProjectionState Resliced(ProjectionState stored, int slices)
    {
        var slowest = stored.Slices.Min(slice => slice.Offset);
        var row = new ProjectionRow(stored.Row) { Slices = slices };
        row.BeforeReslicing.Clear();
        row.BeforeReslicing.Add(
            Furthest([.. stored.Row.BeforeReslicing, OffsetsOf(stored)]).Where(one => one.Offsets.Max() > slowest));
        return At(row, slowest, stored.Slices.Min(slice => slice.Version));
    }

    /// <summary>A version that runs for the first time marks the slices as its own. So a lower number there later shows
    /// that an older version has handled events in between.</summary>
    public static ProjectionState TakenOver(ProjectionState stored, int version) => new(
        new(stored.Row) { Version = version, HighestVersion = Math.Max(version, stored.Row.HighestVersion) },
        version > stored.Row.HighestVersion
            ? Array.ConvertAll(stored.Slices, slice => new SliceRow(slice) { Version = version })
            : stored.Slices);

    private static ProjectionState At(ProjectionRow row, long offset, int? version = null) => new(
        row,
        [
            .. Enumerable.Repeat(
                new SliceRow { Offset = offset, Version = version ?? row.Version, ReadsKeptEvents = true }, row.Slices),
        ]);

    private static SliceOffsets OffsetsOf(ProjectionState state) => new()
    {
        Offsets = { state.Slices.Select(slice => slice.Offset) },
        StartOffset = state.Row.StartOffset,
        Tag = state.Row.Tag,
    };

    /// <summary>Merges those of the same definition, so that repeated rebuilds do not make the row grow.</summary>
    private static IEnumerable<SliceOffsets> Furthest(SliceOffsets[] all) =>
        from one in all
        group one by (one.Offsets.Count, one.StartOffset, one.Tag) into alike
        select new SliceOffsets
        {
            Offsets = { Enumerable.Range(0, alike.Key.Count).Select(slice => alike.Max(each => each.Offsets[slice])) },
            StartOffset = alike.Key.StartOffset,
            Tag = alike.Key.Tag,
        };
}
