using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Waits for changes to a range of keys. The reply is <see cref="Watched"/>, or <see cref="Compacted"/> if the
/// requested changes are no longer kept. Most applications use <see cref="KvStoreWatches.WatchAsync"/>, which repeats
/// this request.
/// </summary>
/// <remarks>
/// <para>
/// Without <see cref="From"/>, the reply comes at once and has no changes. Send the request again with each reply's
/// <see cref="Watched.Next"/> as <see cref="From"/> to receive every later change exactly once. Changes in the same
/// shard, and so changes of the same key, arrive in order. There is no order between shards.
/// </para>
/// <para>
/// The store keeps no state for a watcher, so you can continue at any node. A shard keeps at least its last 8 MiB of
/// changes (less when disks are full), from its first watch until a day after its last. A watcher that falls further
/// behind gets <see cref="Compacted"/>, never a silent gap.
/// </para>
/// <para>
/// The reply comes with the first change. A reply without changes comes at the deadline, or earlier when the token
/// needs renewing, and means that the node heard from the leader of every watched shard within the last few seconds. If
/// it has not, the reply is <see cref="Unavailable"/>, whatever the deadline is: send the request again with the same
/// token, to another node if you can.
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
/// <param name="Range">The keys to watch.</param>
public sealed record Watch(KeyRange Range) : KvRequest(default(Key))
{
    /// <summary>The most changes in one reply.</summary>
    public const int ChangesMax = 10_000;

    /// <summary>
    /// The approximate limit on the keys and values of one reply: 1 MiB. A reply ends with the change that reaches it.
    /// </summary>
    public const int BytesMax = 1024 * 1024;

    /// <summary>
    /// The position after which changes are reported: the <see cref="Watched.Next"/> of the previous reply, or the
    /// <see cref="Scanned.Seen"/> of a scan's first page. Null starts a new watch now.
    /// </summary>
    public SessionToken? From { get; init; }

    public override bool IsWrite => false;

    internal override ReadTier? ReadAt => From is null ? ReadTier.Linearizable : ReadTier.Eventual;

    internal override RequestType Type => RequestTypes.Watch;

    internal override int NeededLevel =>
        PersistenceKeys.AreWatchedBy(Range) ? Core.Requests.FeatureLevels.PersistenceWatches : 0;

    internal override KvRequest WithPrefix(KeyPrefix prefix) => this with { Range = prefix.Add(Range) };

    internal override IEnumerable<Touch> OwnFootprint => [Touch.OfRange(Range, Access.Read)];
}

/// <summary>The reply to a <see cref="Watch"/>.</summary>
/// <param name="Changes">
/// The changes, in order within each shard. The list is empty in the first reply of a new watch, and when nothing has
/// changed.
/// </param>
/// <param name="Next">
/// Pass it as <see cref="Watch.From"/> to continue after these changes. Keep it even if there are no changes, because
/// writes to other keys advance it too.
/// </param>
public sealed record Watched(ImmutableArray<KeyChange> Changes, SessionToken Next) : KvReply
{
    public override bool MaySendAgain => false;

    public bool Equals(Watched? other) => other is not null && Changes.AsSpan().SequenceEqual(other.Changes.AsSpan()) && Next.Equals(other.Next) && base.Equals(other);

    public override int GetHashCode() => HashCode.Combine(Changes.Length, Next);

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;

    internal override KvReply WithoutPrefix(KeyPrefix prefix) =>
        this with { Changes = [.. Changes.Select(change => change with { Key = prefix.Remove(change.Key) })] };

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder, hasMembers: false, (nameof(Changes), MessageContent.TextOf(Changes)), (nameof(Next), Next));
}

/// <summary>One change that a <see cref="Watch"/> reports: a key was written, was deleted or expired.</summary>
/// <param name="Kind">What happened to the key.</param>
/// <param name="Key">The key that changed.</param>
/// <param name="Value">
/// The new value, or null if the key was deleted or expired. It is also null if the value was longer than
/// <see cref="ValueBytesMax"/> and the key has changed again since; a later change reports that.
/// </param>
/// <param name="At">
/// The shard and revision of this change. Add it to the watch's token with <see cref="SessionToken.With"/> to continue
/// from the middle of a reply.
/// </param>
public readonly record struct KeyChange(ChangeKind Kind, Key Key, ReadOnlyMemory<byte>? Value, ShardMark At)
{
    /// <summary>
    /// The longest value that a shard keeps in its history of changes: 64 KiB. A longer value is reported only while it
    /// is still the key's current value.
    /// </summary>
    public const int ValueBytesMax = 64 * 1024;

    /// <summary>The key's new revision, or the revision of its deletion or expiry.</summary>
    public Revision Revision => At.Revision;

    public bool Equals(KeyChange other) => Kind == other.Kind && Key == other.Key && At == other.At && Value.HasValue == other.Value.HasValue
        && Value.GetValueOrDefault().Span.SequenceEqual(other.Value.GetValueOrDefault().Span);

    public override int GetHashCode() => HashCode.Combine(Kind, Key, At);

    private bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder, hasMembers: false, (nameof(Kind), Kind), (nameof(Key), Key), (nameof(Value), Value), (nameof(At), At));
}

/// <summary>What happened to a watched key.</summary>
public enum ChangeKind
{
    /// <summary>The key was created or written by any kind of request, even if only its TTL changed.</summary>
    Put = 1,

    /// <summary>A request deleted the key.</summary>
    Deleted = 2,

    /// <summary>The key's TTL ran out.</summary>
    Expired = 3,
}

/// <summary>
/// The <see cref="Watch"/> cannot continue, because some changes after <see cref="Watch.From"/> are no longer kept or a
/// backup was restored into their shard. Read the keys again with a <see cref="Scan"/>, and watch from the
/// <see cref="Scanned.Seen"/> of its first page.
/// </summary>
public sealed record Compacted : KvReply
{
    public override bool MaySendAgain => false;

    internal override ReplyOutcome Outcome => ReplyOutcome.Rejected;
}
