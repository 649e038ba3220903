using System.Runtime.CompilerServices;
using Akka.Persistence.Query;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence;

/// <summary>
/// Says which events a projection follows, and what it does with them. Start it on every member, with
/// <c>WithProjection</c> or <see cref="KvProjections.Start"/>.
/// </summary>
/// <remarks>To set the properties of one that <see cref="AtLeastOnce"/> has made, use <c>with</c>.</remarks>
public sealed record KvProjection
{
    /// <summary>The largest number of <see cref="Slices"/>.</summary>
    public const int SlicesMax = 32;

    /// <summary>The largest <see cref="BatchSize"/>.</summary>
    public const int BatchSizeMax = 1_000;

    /// <summary>The most keys that one event can read and write, counted together. An event that needs more than a
    /// transaction's 1,000 is applied in steps, and needs a <see cref="ReadModelPrefix"/>.</summary>
    public const int EventKeysMax = 1_000_000;

    private const int PrefixBytesMax = 1_024;

    /// <summary>
    /// A projection into the store. The handler's writes and the offset are committed together, so each event counts
    /// exactly once.
    /// </summary>
    /// <param name="name">Up to 100 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <param name="tag">The tag of the events, or null for all events.</param>
    /// <param name="handler">
    /// Reads and writes through the transaction, which several events share. It can run more than once for an event,
    /// so it should have no other effects.
    /// </param>
    /// <exception cref="ArgumentException">The name or the tag is invalid.</exception>
    public KvProjection(string name, string? tag, Func<EventEnvelope, KvTransaction, Task> handler)
        : this(name, tag) => Handler = handler ?? throw new ArgumentNullException(nameof(handler));

    private KvProjection(string name, string? tag)
    {
        (Name, Tag) = (CheckedName(name), tag);
        if (tag is not null)
        {
            _ = JournalKeys.BytesOf(tag, IndexKeys.TagBytesMax, "tag");
        }
    }

    /// <summary>The name under which the projection's progress is stored.</summary>
    public string Name { get; }

    /// <summary>The tag of the events, or null for all events.</summary>
    public string? Tag { get; }

    /// <summary>
    /// Into how many parts the persistence IDs are divided. The parts run in parallel, and the events of one ID stay in
    /// order. The default is 1. The member that has started last decides, and a change repeats no event.
    /// </summary>
    public int Slices
    {
        get;
        init => field = value is >= 1 and <= SlicesMax ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"A projection has 1 to {SlicesMax} slices.");
    } = 1;

    /// <summary>
    /// Raise this when you change the handler. Members with a lower version then neither run nor rebuild the
    /// projection. A new version goes on where the last has stopped, and never rebuilds by itself. The default is 0.
    /// </summary>
    public int Version { get; init => field = Checked(value, 0, int.MaxValue); }

    /// <summary>
    /// How long no member with a higher <see cref="Version"/> must have run before this one takes over, as after a
    /// rollback. The default is 750 ms. A member that crashes counts as running for up to 4 s more.
    /// </summary>
    public TimeSpan TakesOverAfter
    {
        get;
        init => field = Checked(value, TimeSpan.Zero, TimeSpan.FromDays(365));
    } = TimeSpan.FromMilliseconds(750);

    /// <summary>
    /// Makes a new projection leave out the events that were persisted before its first member started it. A rebuild
    /// begins at the same place.
    /// </summary>
    public bool StartsAtEnd { get; init; }

    /// <summary>A new or rebuilt projection begins after this offset. The default is 0, which means all events.
    /// </summary>
    public long StartsAfter { get; init => field = Checked(value, 0, long.MaxValue); }

    /// <summary>The most events that are committed together. The default is 1,000.</summary>
    public int BatchSize { get; init => field = Checked(value, 1, BatchSizeMax); } = BatchSizeMax;

    /// <summary>
    /// Whether the handler gets a <see cref="KvUnreadableEvent"/> for an event that cannot be deserialized. By default
    /// such an event stops the projection.
    /// </summary>
    public bool HandlesUnreadableEvents { get; init; }

    /// <summary>A call of the handler that takes longer is reported as an error, and goes on. The default is 30 s.
    /// </summary>
    public TimeSpan HangsAfter
    {
        get;
        init => field = Checked(value, TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(1));
    } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The prefix of the keys that the handler writes. A rebuild replaces all keys that begin with it, and is refused
    /// without one. The handler still names its keys in full, and fails if it writes any other. The same holds for
    /// the names of typed collections.
    /// </summary>
    public string? ReadModelPrefix
    {
        get;
        init
        {
            _ = value is null ? null : JournalKeys.BytesOf(value, PrefixBytesMax, "read model's prefix");
            field = value;
        }
    }

    /// <summary>Converts the values of the handler's transaction. Null means JSON.</summary>
    public IKvSerializer? Serializer { get; init; }

    /// <summary>Exactly one of this and <see cref="Effect"/> is set.</summary>
    internal Func<EventEnvelope, KvTransaction, Task>? Handler { get; }

    internal Func<EventEnvelope, CancellationToken, Task>? Effect { get; private init; }

    /// <summary>
    /// A projection with effects outside the store, such as sending mail. The offset is stored after the handler has
    /// succeeded, so it can get an event again after a failure, a pause or a move. A repeat has the same
    /// <c>PersistenceId</c>, <c>SequenceNr</c> and <see cref="KvProjectionEvents.PartIndex"/>.
    /// </summary>
    /// <param name="name">Up to 100 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <param name="tag">The tag of the events, or null for all events.</param>
    /// <param name="handler">Its token is cancelled when this member has to stop.</param>
    /// <param name="slices">See <see cref="Slices"/>.</param>
    /// <exception cref="ArgumentException">The name, the tag or the number of slices is invalid.</exception>
    public static KvProjection AtLeastOnce(
        string name, string? tag, Func<EventEnvelope, CancellationToken, Task> handler, int slices = 1) =>
        new(name, tag) { Effect = handler ?? throw new ArgumentNullException(nameof(handler)), Slices = slices };

    /// <summary>A projection equals only itself.</summary>
    public bool Equals(KvProjection? other) => ReferenceEquals(this, other);

    /// <inheritdoc />
    public override int GetHashCode() => RuntimeHelpers.GetHashCode(this);

    internal static string CheckedName(string name) => TextKeys.CheckedName(name, "a projection");

    internal ProjectionRow ToRow() => new()
    {
        Tag = Tag ?? "",
        Slices = Slices,
        IsExactlyOnce = Handler is not null,
        ReadModelPrefix = ReadModelPrefix ?? "",
        Version = Version,
        HighestVersion = Version,
        StartOffset = StartsAfter,
    };

    /// <summary>Whether the rebuild that runs is one for this definition.</summary>
    internal bool Replays(ProjectionRow stored) =>
        stored.Next is { } next && next.Version == Version && Handler is not null && ObstacleIn(next) is null;

    /// <returns>Why this definition cannot go on from what is stored; null if it can, or is merely paused.</returns>
    internal string? ObstacleIn(ProjectionRow stored)
    {
        var own = ToRow();
        var prefixFits = stored.ReadModelPrefix.Length == 0 || stored.ReadModelPrefix == own.ReadModelPrefix;
        return (own.Tag == stored.Tag && prefixFits) || Version < stored.Version
            ? null
            : $"A member defines the projection with {Describe(own)}, but its progress belongs to "
                + $"{Describe(stored)}. Give it a new name, or have that member's code rebuild it.";

        static string Describe(ProjectionRow row) => $"the tag '{row.Tag}' and the prefix '{row.ReadModelPrefix}'";
    }

    private static T Checked<T>(T value, T least, T most, [CallerMemberName] string name = "")
        where T : IComparable<T> => value.CompareTo(least) >= 0 && value.CompareTo(most) <= 0
            ? value
            : throw new ArgumentOutOfRangeException(name, value, $"{name} must be from {least} to {most}.");
}
