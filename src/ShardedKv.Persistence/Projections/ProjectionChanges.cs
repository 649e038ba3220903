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

    /// <summary>Whether a read model had its chance at an event before that was erased and brought back. If it has
    /// missed it then, it has a gap.</summary>
    public static bool HadBeforeErasure(ProjectionRow row, StoredEvent one) =>
        one.Erased is { } erased && (row.BeganAt <= erased.Revision || row.StartOffset >= erased.Offset);

    /// <summary>All slices are at the row's start.</summary>
    public static ProjectionState Beginning(ProjectionRow row) => At(row, row.StartOffset);

    /// <summary>The definition after a rebuild.</summary>
    /// <param name="own">This member's definition, which replaces the stored one; null if it has none.</param>
    /// <exception cref="InvalidOperationException">The projection cannot be rebuilt.</exception>
    public static ProjectionRow DefinitionOfRebuild(string name, ProjectionRow before, KvProjection? own)
    {
        var row = own?.ToRow() ?? new()
        {
            Tag = before.Tag,
            Slices = before.Slices,
            IsExactlyOnce = before.IsExactlyOnce,
            ReadModelPrefix = before.ReadModelPrefix,
            Version = before.Version,
        };
        row.StartOffset = own is { StartsAtEnd: false } ? own.StartsAfter : before.StartOffset;
        (row.Rebuilds, row.HighestVersion) = (before.Rebuilds + 1, row.Version);
        return row.ReadModelPrefix.Length > 0 || !row.IsExactlyOnce ? row : throw new InvalidOperationException(
            $"The projection '{name}' has no ReadModelPrefix, so a rebuild could not delete its keys, and every "
            + "event would count twice. Give it one, and call this on a member that has started it.");
    }

    /// <summary>Only the writes of a transaction can be led to a hidden model. And a projection that has not begun, or
    /// is being rebuilt in place, has no model that is worth keeping.</summary>
    public static bool CanRebuildBeside(ProjectionRow before, ProjectionRow next) =>
        before is { IsExactlyOnce: true, FoundKeys: false, IsClearing: false } && next.IsExactlyOnce;

    /// <summary>The projection deletes its read model, and begins again.</summary>
    public static ProjectionState RebuiltInPlace(ProjectionState stored, ProjectionRow next) => Beginning(new(next)
    {
        IsClearing = next.ReadModelPrefix.Length > 0,
        HasLeftovers = RebuildRunner.HasWork(stored.Row),
        BeforeRebuilds = { HandledBy(stored) },
    });

    /// <summary>The rebuild has the same slices as the projection, so that each can follow one of those. It handles no
    /// event before they have, so all of its events are old.</summary>
    public static ProjectionRow RebuiltBeside(ProjectionRow before, ProjectionRow next)
    {
        var endless = new ProjectionState(before, [new SliceRow { Offset = long.MaxValue }]);
        return new(before)
        {
            Next = new(next) { Slices = before.Slices, BeforeRebuilds = { HandledBy(endless) } },
            HasLeftovers = true,
            IsPaused = false,
            IsSwitching = false,
            WasCancelled = false,
        };
    }

    public static ProjectionRow Cancelled(ProjectionRow row) =>
        new(row) { Next = null, HasLeftovers = true, IsSwitching = false, WasCancelled = true };

    /// <summary>The rebuild has reached the slices, which now go on with its definition and its model.</summary>
    public static ProjectionState Switched(ProjectionState stored)
    {
        var row = new ProjectionRow(stored.Row.Next) { IsCopying = true };
        row.BeforeRebuilds.Clear();
        row.BeforeRebuilds.Add(HandledBy(stored));
        return new(
            row, [.. stored.Slices.Select(slice => SliceAt(Math.Max(slice.Offset, row.StartOffset), row.Version))]);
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
    /// <remarks>One version makes the whole of a new model. So a higher one begins a running rebuild again, and a
    /// rollback cancels it.</remarks>
    public static ProjectionState TakenOver(ProjectionState stored, int version)
    {
        var row = stored.Row.Next is not { } next || next.Version == version ? stored.Row
            : next.Version > version || next.Tag != stored.Row.Tag || next.ReadModelPrefix != stored.Row.ReadModelPrefix
            ? Cancelled(stored.Row)
            : new(stored.Row)
            {
                Next = new(next) { Version = version, HighestVersion = version },
                HasLeftovers = true,
                IsSwitching = false,
            };
        return new(
            new(row) { Version = version, HighestVersion = Math.Max(version, row.HighestVersion) },
            version > row.HighestVersion
                ? Array.ConvertAll(stored.Slices, slice => new SliceRow(slice) { Version = version })
                : stored.Slices);
    }

    private static ProjectionState At(ProjectionRow row, long offset, int? version = null) =>
        new(row, [.. Enumerable.Repeat(SliceAt(offset, version ?? row.Version), row.Slices)]);

    private static SliceRow SliceAt(long offset, int version) =>
        new() { Offset = offset, Version = version, ReadsKeptEvents = true };

    private static IEnumerable<SliceOffsets> HandledBy(ProjectionState state) =>
        Furthest([.. state.Row.BeforeRebuilds, .. state.Row.BeforeReslicing, OffsetsOf(state)]);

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
