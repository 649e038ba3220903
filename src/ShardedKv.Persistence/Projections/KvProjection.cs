using Akka.Persistence.Query;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence;

/// <summary>
/// Says which events a projection follows, and what it does with them. Start it on every member, with
/// <c>WithProjection</c> or <see cref="KvProjections.Start"/>.
/// </summary>
public sealed class KvProjection
{
    /// <summary>The largest number of <see cref="Slices"/>.</summary>
    public const int SlicesMax = 32;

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
    /// order. The default is 1.
    /// </summary>
    public int Slices
    {
        get;
        init => field = value is >= 1 and <= SlicesMax ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"A projection has 1 to {SlicesMax} slices.");
    } = 1;

    /// <summary>
    /// The prefix of the keys that the handler writes. A rebuild deletes all keys that begin with it, and is refused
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
    /// succeeded, so it can get an event again after a failure, a pause or a move.
    /// </summary>
    /// <param name="name">Up to 100 ASCII letters, digits, dots, hyphens and underscores.</param>
    /// <param name="tag">The tag of the events, or null for all events.</param>
    /// <param name="handler">Its token is cancelled when this member has to stop.</param>
    /// <param name="slices">See <see cref="Slices"/>.</param>
    /// <exception cref="ArgumentException">The name, the tag or the number of slices is invalid.</exception>
    public static KvProjection AtLeastOnce(
        string name, string? tag, Func<EventEnvelope, CancellationToken, Task> handler, int slices = 1) =>
        new(name, tag) { Effect = handler ?? throw new ArgumentNullException(nameof(handler)), Slices = slices };

    internal static string CheckedName(string name) => TextKeys.CheckedName(name, "a projection");

    internal ProjectionRow ToRow() => new()
    {
        Tag = Tag ?? "",
        Slices = Slices,
        IsExactlyOnce = Handler is not null,
        ReadModelPrefix = ReadModelPrefix ?? "",
    };

    /// <returns>Why this definition cannot go on from what is stored; null if it can, or is merely paused.</returns>
    internal string? ObstacleIn(ProjectionRow stored)
    {
        var own = ToRow();
        var prefixFits = stored.ReadModelPrefix.Length == 0 || stored.ReadModelPrefix == own.ReadModelPrefix;
        return (own.Tag, own.Slices) == (stored.Tag, stored.Slices) && prefixFits
            ? null
            : $"This member defines the projection with {Describe(own)}, but its progress belongs to "
                + $"{Describe(stored)}. Give it a new name, or call RebuildAsync on this member.";

        static string Describe(ProjectionRow row) =>
            $"the tag '{row.Tag}', the prefix '{row.ReadModelPrefix}' and Slices = {row.Slices}";
    }
}

/// <summary>The state of a projection in the whole cluster.</summary>
public sealed record KvProjectionStatus
{
    /// <summary>The projection's name.</summary>
    public required string Name { get; init; }

    /// <summary>Whether it waits for <see cref="KvProjections.ResumeAsync"/>.</summary>
    public bool IsPaused { get; init; }

    /// <summary>It has handled all of its events up to this offset.</summary>
    public long Offset { get; init; }

    /// <summary>The age of the first event after <see cref="Offset"/>, or zero if there is none.</summary>
    public TimeSpan Lag { get; init; }

    /// <summary>What keeps the projection from going on, or null if nothing does.</summary>
    public string? Error { get; init; }

    /// <summary>Why the read model may be incomplete or wrong although the projection goes on; null if nothing is known.
    /// </summary>
    public string? Warning { get; init; }
}
