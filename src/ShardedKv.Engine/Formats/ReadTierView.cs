using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Formats;

/// <summary>Identifies a read tier. The numbers are part of the wire format: <c>RequestMessage.Tier</c>.</summary>
internal enum ReadTierKind
{
    Linearizable = 0,
    Lease = 1,
    Session = 2,
    Bounded = 3,
    Eventual = 4,
}

/// <summary>Holds the encoded fields of a read's tier. A version that does not know these fields skips them and serves
/// the read as linearizable, which is at least as recent.</summary>
/// <param name="StalenessMilliseconds">The bound for <see cref="ReadTierKind.Bounded"/>, and otherwise 0.</param>
/// <param name="Token">The encoded session token for <see cref="ReadTierKind.Session"/>, and otherwise empty.</param>
internal readonly record struct ReadTierView(ReadTierKind Kind, long StalenessMilliseconds, ReadOnlyMemory<byte> Token)
{
    private const int KindField = 7;
    private const int StalenessField = 8;
    private const int TokenField = 9;

    public int Size =>
        WireWriter.SizeOfNumber((long)Kind) + WireWriter.SizeOfNumber(StalenessMilliseconds)
            + WireWriter.SizeOfBytes(Token.Length);

    public static ReadTierView Of(KvRequest request) => request.ReadAt switch
    {
        null or ReadTier.LinearizableTier => default,
        ReadTier.LeaseTier => new ReadTierView(ReadTierKind.Lease, 0, default),
        ReadTier.SessionTier session => new ReadTierView(ReadTierKind.Session, 0, session.Token.Encode()),
        ReadTier.BoundedTier bounded =>
            new ReadTierView(ReadTierKind.Bounded, (long)bounded.StalenessMax.TotalMilliseconds, default),
        ReadTier.EventualTier => new ReadTierView(ReadTierKind.Eventual, 0, default),
        _ => throw new ArgumentOutOfRangeException(nameof(request), request, "unknown read tier"),
    };

    /// <summary>Reads only the tier from an encoded request. This is separate from <see cref="RequestView"/>, because
    /// applying a logged request does not need the tier.</summary>
    public static ReadTierView Of(ReadOnlyMemory<byte> request)
    {
        var fields = new WireFields(request);
        var (kind, staleness) = (fields.Number(KindField), fields.Number(StalenessField));
        var token = fields.Bytes(TokenField);
        return kind is >= (long)ReadTierKind.Linearizable and <= (long)ReadTierKind.Eventual
            ? new ReadTierView((ReadTierKind)kind, staleness, token)
            : throw new CoreFormatException($"unknown read tier {kind}");
    }

    public void Write(ref WireWriter writer)
    {
        writer.Number(KindField, (long)Kind);
        writer.Number(StalenessField, StalenessMilliseconds);
        writer.Bytes(TokenField, Token.Span);
    }

    public ReadTier ToTier() => Kind switch
    {
        ReadTierKind.Linearizable => ReadTier.Linearizable,
        ReadTierKind.Lease => ReadTier.Lease,
        ReadTierKind.Session => ReadTier.Session(SessionToken.Decode(Token)),
        ReadTierKind.Bounded => ReadTier.Bounded(Bound(StalenessMilliseconds)),
        ReadTierKind.Eventual => ReadTier.Eventual,
        _ => throw new CoreFormatException($"unknown read tier {Kind}"),
    };

    private static TimeSpan Bound(long milliseconds) =>
        milliseconds >= 1 && milliseconds <= ReadTier.BoundedTier.StalenessBoundMax.TotalMilliseconds
            ? TimeSpan.FromMilliseconds(milliseconds)
            : throw new CoreFormatException($"the staleness bound of {milliseconds} ms is out of range");
}
