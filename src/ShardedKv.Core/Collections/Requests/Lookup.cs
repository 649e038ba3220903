using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Collections;

/// <summary>Reads a page of the values that match a query of a collection's local indexes, or counts them. The reply
/// is <see cref="LookedUp"/>.</summary>
/// <remarks>It is rejected with <see cref="RejectReason.CollectionChanged"/> if the definition has another revision.
/// It also is if the values that the indexes do not cover are too many for the reply, or if there are any and a count
/// takes several steps.</remarks>
internal sealed record Lookup(CollectionKeys Keys, Revision Definition, IndexQuery Query) : KvRequest(default(Key))
{
    /// <summary>The most bytes in the bounds of a query's ranges together.</summary>
    public const int BoundBytesMax = 2 << 20;

    private const int ShortRowsMax = 100;

    /// <summary>Room for a usual place.</summary>
    private const int PlaceBytes = 64;

    /// <summary>The lookup begins after this <see cref="IndexPlace"/>.</summary>
    public Key? After { get; init; }

    /// <summary>The number of matches to pass before the page.</summary>
    public long Offset { get; init; }

    /// <summary>The most rows in the page, up to <see cref="Scan.LimitMax"/>.</summary>
    public int Limit { get; init; } = ShortRowsMax;

    /// <summary><see cref="ScanContent.Keys"/> gives only places, and <see cref="ScanContent.Count"/> passes all
    /// matches.</summary>
    public ScanContent Content { get; init; }

    public ReadTier Tier { get; init; } = ReadTier.Linearizable;

    public override bool IsWrite => false;

    /// <summary>It costs about as much as a few gets, so it does not wait among scans.</summary>
    public bool IsShort => Content != ScanContent.Count && Offset + Limit <= ShortRowsMax && Query.Others.IsEmpty
        && Query.Order.Parts[0].Fields.All.Length <= ShortRowsMax;

    /// <summary>The most bytes in the replies of all groups together. A node runs as many lookups at once as fit its
    /// memory for such replies, so a short page must ask for little.</summary>
    public int BytesMax => Math.Max(BytesMaxOf(Limit), (int)Math.Min(Offset, Scan.BytesMax / PlaceBytes) * PlaceBytes);

    internal override RequestType Type => RequestTypes.Lookup;

    internal override ReadTier? ReadAt => Tier;

    internal override IEnumerable<Touch> OwnFootprint => [Touch.OfRange(Keys.Values, Access.Read)];

    internal override long CollectedBytesMax => BytesMax;

    internal override long OtherBytes => Query.Parts.Sum(static part => PayloadSize.OfItems(
        part.Fields.All, static range => range.From.Length + (range.To?.Length ?? 0)));

    public static int BytesMaxOf(int limit) => Math.Clamp(limit * 12 * 1024, 128 * 1024, Scan.BytesMax);

    internal override KvRequest WithTier(ReadTier tier) => this with { Tier = tier };
}

/// <summary>The reply to a <see cref="Lookup"/>.</summary>
/// <param name="Rows">Each has a place as its key, and the whole stored value. If one value alone has more bytes than
/// the reply may, its row comes without it. There are none before the offset has been passed.</param>
/// <param name="Skipped">The number of matches that were passed.</param>
/// <param name="Next">The place up to which the index was read, perhaps without a match; null if it has ended.</param>
internal sealed record LookedUp(ImmutableArray<ScannedRow> Rows, long Skipped, Key? Next) : KvReply
{
    /// <summary>All values that one of the query's indexes does not cover, with their IDs as keys. They are neither
    /// among the rows nor counted.</summary>
    public ImmutableArray<ScannedRow> Uncovered { get; init; } = [];

    /// <summary>The revisions at which the shards were read. A linearizable lookup leaves them out, because they would
    /// cost as much as several values.</summary>
    public SessionToken Seen { get; init; } = SessionToken.Empty;

    /// <summary>The cluster has answered only the <see cref="LookupRange"/> around the lookup.</summary>
    public bool IsOfScan { get; init; }

    public override bool MaySendAgain => false;

    internal override SessionToken? SeenInShards => Seen;

    internal override ReplyOutcome Outcome => ReplyOutcome.Ok;
}
