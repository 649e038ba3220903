using System.Collections.Immutable;
using System.Text;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// Lists the keys in a range, in byte order across all shards, one page at a time. The reply is <see cref="Scanned"/>.
/// Use <see cref="KvStoreScans.ScanAsync"/> to enumerate all pages.
/// </summary>
/// <remarks>
/// <para>
/// A scan is not a snapshot. Within a page each shard is read at one moment, but that moment differs between shards and
/// between pages. A key that exists during the whole scan is returned exactly once; a key that is created or deleted
/// meanwhile may or may not be returned. A large count is likewise summed over several moments.
/// </para>
/// <para>
/// The store keeps no cursor. The position is just a key, so you can continue a scan at any node and at any later time.
/// </para>
/// </remarks>
/// <example>
/// <code>
/// await foreach (var row in store.ScanAsync(new Scan(KeyRange.Prefix("cart/"))))
/// {
///     Console.WriteLine(row.Key);
/// }
/// </code>
/// </example>
/// <param name="Range">The keys to list.</param>
public sealed record Scan(KeyRange Range) : KvRequest(default(Key))
{
    /// <summary>The largest allowed <see cref="Limit"/>.</summary>
    public const int LimitMax = 10_000;

    /// <summary>
    /// The approximate limit on the keys and values of one page: 4 MiB. A page ends with the row that reaches it.
    /// </summary>
    public const int BytesMax = 4 * 1024 * 1024;

    /// <summary>
    /// The most rows in one page, from 1 to <see cref="LimitMax"/>. The default is 1,000. It is ignored for
    /// <see cref="ScanContent.Count"/>.
    /// </summary>
    /// <remarks>
    /// A page can have fewer rows, or none, even though more follow. The scan is complete only when
    /// <see cref="Scanned.Next"/> is null.
    /// </remarks>
    /// <exception cref="ArgumentOutOfRangeException">The value is outside that range.</exception>
    public int Limit
    {
        get;
        init => field = value is >= 1 and <= LimitMax
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, $"The limit must be 1 to {LimitMax} rows.");
    } = 1000;

    /// <summary>True to list the keys from the last to the first.</summary>
    public bool Descending { get; init; }

    /// <summary>Whether to return keys with values (the default), only keys, or only their number.</summary>
    public ScanContent Content { get; init; }

    /// <summary>
    /// Continues the scan after this key. Pass the <see cref="Scanned.Next"/> of the previous page, or null for the
    /// first page.
    /// </summary>
    public Key? After { get; init; }

    /// <summary>
    /// The consistency with which each shard is read. The default is <see cref="ReadTier.Linearizable"/>.
    /// </summary>
    public ReadTier Tier { get; init; } = ReadTier.Linearizable;

    public override bool IsWrite => false;

    internal override ReadTier? ReadAt => Tier;

    internal override KvRequest WithTier(ReadTier tier) => this with { Tier = tier };

    /// <summary>Each shard shows its first row, however large. Beyond this, rows that the answer has no room for are
    /// dropped before the other shards have replied.</summary>
    internal const long HeldBytesMax = 2L * BytesMax;

    /// <summary>What the rows stand for. The other views have only ascending order, and rows with values.</summary>
    internal ScanView View { get; init; }

    /// <summary>With <see cref="ScanView.Sizes"/>, keys with shorter values are left out.</summary>
    internal long ValueBytesMin { get; init; }

    internal override int NeededLevel => IsLookup ? Core.Requests.FeatureLevels.LocalIndexes
        : View == ScanView.Keys ? 0
        : Core.Requests.FeatureLevels.Operators;

    /// <summary>Whether it reads a collection's index, as <see cref="Collections.LookupRange"/> describes.</summary>
    internal bool IsLookup => Collections.LookupRange.IsOne(Range);

    /// <summary>Such a lookup costs about as much as a few gets, so it does not wait among scans.</summary>
    internal bool IsShortLookup => Limit <= 100 && Content != ScanContent.Count && IsLookup;

    internal override RequestType Type => RequestTypes.Scan;

    internal override KvRequest WithPrefix(KeyPrefix prefix) =>
        this with { Range = prefix.Add(Range), After = prefix.Add(After) };

    internal override KvRequest WithRange(KeyRange range) => this with { Range = range };

    internal override IEnumerable<Touch> OwnFootprint =>
        [View == ScanView.Locks ? Touch.OfLocks(Range) : Touch.OfRange(Range, Access.Read)];

    internal override long CollectedBytesMax => Content switch
    {
        ScanContent.Values when IsLookup => Collections.Lookup.BytesMaxOf(Limit),
        ScanContent.Values => HeldBytesMax,
        ScanContent.Keys => Math.Min(HeldBytesMax, 2L * Limit * Key.BytesMax),
        _ => 0,
    };
}

/// <summary>What a <see cref="Scan"/> returns.</summary>
public enum ScanContent
{
    /// <summary>Keys with their revisions and values.</summary>
    Values = 0,

    /// <summary>Keys with their revisions, but without values.</summary>
    Keys = 1,

    /// <summary>Only the number of keys in the range, in <see cref="Scanned.Count"/>.</summary>
    Count = 2,
}

/// <summary>One page of a <see cref="Scan"/>.</summary>
/// <param name="Rows">The rows, in the requested order.</param>
/// <param name="Count">
/// The number of rows, or with <see cref="ScanContent.Count"/> the number of keys in the range.
/// </param>
/// <param name="Next">
/// Null if the scan is complete. Otherwise pass it as <see cref="Scan.After"/> to get the next page.
/// </param>
public sealed record Scanned(ImmutableArray<ScannedRow> Rows, long Count, Key? Next) : KvReply
{
    /// <summary>
    /// The revision at which each shard was read. Use it for later reads at <see cref="ReadTier.Session"/>, or pass the
    /// first page's token as <see cref="Watch.From"/> to get every change since the scan.
    /// </summary>
    /// <remarks>
    /// Do not start a watch from the token of a scan at <see cref="ReadTier.Session"/>. That token can be one change
    /// ahead, so that the session never sees an expired key again, and the watch would miss that change.
    /// </remarks>
    public SessionToken Seen { get; init; } = SessionToken.Empty;

    internal override SessionToken? SeenInShards => Seen;

    public override bool MaySendAgain => false;

    public bool Equals(Scanned? other) =>
        other is not null && Count == other.Count && Next == other.Next && Rows.AsSpan().SequenceEqual(other.Rows.AsSpan()) && Seen.Equals(other.Seen) && base.Equals(other);

    public override int GetHashCode() => HashCode.Combine(Count, Next, Rows.Length);

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;

    internal override KvReply WithoutPrefix(KeyPrefix prefix) => this with
    {
        Rows = [.. Rows.Select(row => row with { Key = prefix.Remove(row.Key) })],
        Next = prefix.Remove(Next),
    };

    /// <inheritdoc />
    protected override bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder,
        hasMembers: false,
        (nameof(Rows), MessageContent.TextOf(Rows)),
        (nameof(Count), Count),
        (nameof(Next), Next));
}

/// <summary>One key in a <see cref="Scanned"/> page.</summary>
/// <param name="Key">The key.</param>
/// <param name="Revision">The revision of the key's last write.</param>
/// <param name="Value">
/// The value, which is empty with <see cref="ScanContent.Keys"/>. For a large value that is stored in parts it is an
/// <see cref="ObjectHead"/>.
/// </param>
public readonly record struct ScannedRow(Key Key, Revision Revision, ReadOnlyMemory<byte> Value)
{
    /// <summary>The time that the key has left, at least a millisecond; null if it never expires. To copy the key,
    /// pass it as <see cref="Put.ExpiresAfter"/>.</summary>
    /// <remarks>It changes from one read to the next, so equality ignores it.</remarks>
    public TimeSpan? ExpiresIn { get; init; }

    public bool Equals(ScannedRow other) => Key == other.Key && Revision == other.Revision && Value.Span.SequenceEqual(other.Value.Span);

    public override int GetHashCode() => HashCode.Combine(Key, Revision, Value.Length);

    private bool PrintMembers(StringBuilder builder) => MessageContent.Print(
        builder,
        hasMembers: false,
        (nameof(Key), Key),
        (nameof(Revision), Revision),
        (nameof(Value), Value),
        (nameof(ExpiresIn), ExpiresIn));
}
