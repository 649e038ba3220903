using System.Collections.Immutable;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Waits for changes of keys; answered <see cref="Watched"/>. The first answer has no changes and comes at once: from this moment on none is missed by whoever asks again with the
/// <see cref="Watched.Next"/> of each answer. <see cref="KvStoreWatches.WatchAsync"/> does so.
/// </summary>
/// <remarks>
/// <para>Each change comes once, those of one shard in the order in which they were made; a key lies in one shard. Answers say where to go on, at any node, after a move, a restart or a
/// pause of the watcher. So the store keeps nothing for a watcher between two questions, and a slow one costs no memory: it reads later what its shards keep. That is
/// the last 8 MiB at least of a shard's changes, from its first watch on until a day after its last; to who comes from before that the answer is <see cref="Compacted"/>, and never a gap.</para>
/// <para>
/// An answer comes with the first change. An answer without changes comes at the request's deadline, or earlier when
/// the token needs renewing, and means that the leader of every watched shard was heard within the last few seconds.
/// When one of them cannot be heard for that long, the reply is <see cref="Unavailable"/>, whatever the deadline: ask
/// again with the same token, at another node if there is one.
/// </para>
/// </remarks>
/// <example>
/// <code>
/// await foreach (var news in store.WatchAsync(new Watch(KeyRange.Prefix("cart/"))))
/// {
///     foreach (var change in news.Changes)
///     {
///         Console.WriteLine($"{change.Kind} {change.Key}");
///     }
/// }
/// </code>
/// </example>
public sealed record Watch(KeyRange Range) : KvRequest(default(Key))
{
    /// <summary>Of an answer.</summary>
    public const int ChangesMax = 10_000;

    /// <summary>Keys and values of an answer, about: it ends with the change that reaches it.</summary>
    public const int BytesMax = 1024 * 1024;

    /// <summary>Why a watch that has begun is answered <see cref="Unavailable"/> by a node that serves.</summary>
    internal const string SilenceReason =
        "this node does not hear the leader of a watched shard; ask again with the same token, at another node if "
        + "there is one";

    /// <summary>Changes after it are told: the <see cref="Watched.Next"/> of the answer before, or the <see cref="Scanned.Seen"/> of a scan's first answer. Null: those from now on.</summary>
    public SessionToken? From { get; init; }

    public override bool IsWrite => false;

    internal override bool MayBeHeld => From is not null;

    /// <summary>What is asked of one shard; null: of all.</summary>
    internal RoutingRange? Shard { get; init; }

    internal override ReadTier? ReadAt => From is null ? ReadTier.Linearizable : ReadTier.Eventual;

    internal override RoutingKey PlaceBy(KeyHashing hashing) => new((uint)(Shard?.First ?? 0));
}

/// <summary>The answer to a <see cref="Watch"/>.</summary>
/// <param name="Changes">Those of a shard in their order; none when the watch began with this answer, and when nothing has changed.</param>
/// <param name="Next">For <see cref="Watch.From"/>: goes on behind these.</param>
public sealed record Watched(ImmutableArray<KeyChange> Changes, SessionToken Next) : KvReply
{
    public override bool MaySendAgain => false;

    public bool Equals(Watched? other) => other is not null && Changes.AsSpan().SequenceEqual(other.Changes.AsSpan()) && Next.Equals(other.Next) && base.Equals(other);

    public override int GetHashCode() => HashCode.Combine(Changes.Length, Next);
}

/// <summary>A key was written, or is gone.</summary>
/// <param name="Value">Null when the key is gone; and when the value had more than <see cref="ValueBytesMax"/> bytes and was replaced before it was told, of which the next change tells.</param>
/// <param name="At">The shard with the change in it: <see cref="SessionToken.With"/> makes it the place to go on from, in the middle of an answer.</param>
public readonly record struct KeyChange(ChangeKind Kind, Key Key, ReadOnlyMemory<byte>? Value, ShardMark At)
{
    /// <summary>Longer values are kept only as long as they are the key's.</summary>
    public const int ValueBytesMax = 64 * 1024;

    /// <summary>The key's since then; of one that is gone, that of its end.</summary>
    public Revision Revision => At.Revision;

    public bool Equals(KeyChange other) => Kind == other.Kind && Key == other.Key && At == other.At && Value.HasValue == other.Value.HasValue
        && Value.GetValueOrDefault().Span.SequenceEqual(other.Value.GetValueOrDefault().Span);

    public override int GetHashCode() => HashCode.Combine(Kind, Key, At);
}

/// <summary>The numbers are in the stored and wire formats.</summary>
public enum ChangeKind
{
    /// <summary>Written, by whatever request; also when only its expiry was changed.</summary>
    Put = 1,
    Deleted = 2,
    Expired = 3,
}

/// <summary>Some changes behind <see cref="Watch.From"/> are not kept any more, or a backup was restored into their shard. Read anew what you watch, with a <see cref="Scan"/>, and watch from the <see cref="Scanned.Seen"/> of its first answer on.</summary>
public sealed record Compacted : KvReply
{
    public override bool MaySendAgain => false;
}
