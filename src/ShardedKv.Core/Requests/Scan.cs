using System.Collections.Immutable;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>Shows keys of all shards in their order, a part at a time; answered <see cref="Scanned"/>.</summary>
/// <remarks>
/// Each answer shows every shard as it was at one moment, another one in each shard; it is no transaction. A <see cref="ScanContent.Count"/> of many keys is the sum of several such moments. The next answer is of later moments, so a scan in several parts
/// shows every key that was there all the time, once, and those that came or went meanwhile or not. The place where it goes on is a key and nothing else: any node takes it, after
/// any time, wherever shards have moved.
/// </remarks>
/// <example>
/// <code>
/// await foreach (var row in store.ScanAsync(new Scan(KeyRange.Prefix("cart/"))))
/// {
///     Console.WriteLine(row.Key);
/// }
/// </code>
/// </example>
public sealed record Scan(KeyRange Range) : KvRequest(default(Key))
{
    /// <summary>The greatest <see cref="Limit"/>.</summary>
    public const int LimitMax = 10_000;

    /// <summary>Keys and values of an answer, about: it ends with the row that reaches it, and so has one at least.</summary>
    public const int BytesMax = 4 * 1024 * 1024;

    /// <summary>Rows that an answer has at most, from 1 to <see cref="LimitMax"/>. It may have fewer, or none, although there are more: <see cref="Scanned.Next"/> says so. Without a meaning for
    /// <see cref="ScanContent.Count"/>.</summary>
    /// <exception cref="ArgumentOutOfRangeException">Another number.</exception>
    public int Limit
    {
        get;
        init => field = value is >= 1 and <= LimitMax ? value : throw new ArgumentOutOfRangeException(nameof(value), value, $"an answer has from 1 to {LimitMax} rows");
    } = 1000;

    /// <summary>From the last key to the first.</summary>
    public bool Descending { get; init; }

    public ScanContent Content { get; init; }

    /// <summary>Goes on behind this key: the <see cref="Scanned.Next"/> of the answer before. Null: from the beginning.</summary>
    public Key? After { get; init; }

    /// <summary>As that of a <see cref="Get"/>, for each shard.</summary>
    public ReadTier Tier { get; init; } = ReadTier.Linearizable;

    public override bool IsWrite => false;

    /// <summary>What is asked of one shard; null: of all.</summary>
    internal RoutingRange? Shard { get; init; }

    /// <summary>Of keys and values, what one shard shows at most beside its first row.</summary>
    internal int ShardBytesMax { get; init; }

    internal override ReadTier? ReadAt => Tier;

    internal override RoutingKey PlaceBy(KeyHashing hashing) => new((uint)(Shard?.First ?? 0));
}

/// <summary>The numbers are in the wire format.</summary>
public enum ScanContent
{
    /// <summary>Keys with their revisions and values.</summary>
    Values = 0,

    /// <summary>Keys with their revisions; values are not even read.</summary>
    Keys = 1,

    /// <summary>No rows, only how many there are.</summary>
    Count = 2,
}

/// <summary>The answer to a <see cref="Scan"/>.</summary>
/// <param name="Rows">In the order that was asked for.</param>
/// <param name="Count">Of the rows; with <see cref="ScanContent.Count"/>, of all keys of the range.</param>
/// <param name="Next">There may be more: ask again with this as <see cref="Scan.After"/>. Null: that was all.</param>
public sealed record Scanned(ImmutableArray<ScannedRow> Rows, long Count, Key? Next) : KvReply
{
    /// <summary>The moment that each shard was shown at, for reads with <see cref="ReadTier.Session"/> that are to be no older, and for a <see cref="Watch"/> that goes on from there.</summary>
    /// <remarks>Keys that have expired and are not removed yet are left out. Only after a scan at <see cref="ReadTier.Session"/> does no replica show them to the session again; for that
    /// its token may be one change ahead, and is none for a watch.</remarks>
    public SessionToken Seen { get; init; } = SessionToken.Empty;

    public override bool MaySendAgain => false;

    public bool Equals(Scanned? other) =>
        other is not null && Count == other.Count && Next == other.Next && Rows.AsSpan().SequenceEqual(other.Rows.AsSpan()) && Seen.Equals(other.Seen) && base.Equals(other);

    public override int GetHashCode() => HashCode.Combine(Count, Next, Rows.Length);
}

/// <param name="Value">Empty where only keys were asked for.</param>
public readonly record struct ScannedRow(Key Key, Revision Revision, ReadOnlyMemory<byte> Value)
{
    /// <summary>The time that the key has left, at least a millisecond; null if it never expires. To copy the key,
    /// pass it as <see cref="Put.ExpiresAfter"/>.</summary>
    /// <remarks>Nodes of earlier versions do not report it, so it can also be null until all nodes are upgraded.
    /// It changes from one read to the next, so equality ignores it.</remarks>
    public TimeSpan? ExpiresIn { get; init; }

    public bool Equals(ScannedRow other) => Key == other.Key && Revision == other.Revision && Value.Span.SequenceEqual(other.Value.Span);

    public override int GetHashCode() => HashCode.Combine(Key, Revision, Value.Length);
}
