using System.Globalization;
using System.Text;

namespace ShardedKv.Core.Requests;

/// <summary>The words that go with a reason. They depend on nothing else, so that a reply given again is the same reply.</summary>
internal static class Rejections
{
    private static readonly Rejected Malformed = new(
        RejectReason.Malformed, "the command is malformed, or its session stamp is inconsistent");
    /// <summary>Of what was sent as a read.</summary>
    public static readonly Rejected NoRead = new(
        RejectReason.Malformed, "the read request is malformed or unknown to this version");

    public static readonly Rejected Revoked = new(
        RejectReason.LockLost,
        "the write was sent under a membership lease that has ended, so its actor may have been replaced; "
        + "nothing was done");

    private static readonly Rejected KeyBounds = new(RejectReason.KeyBounds, "the key is empty or longer than this cluster allows");
    private static readonly Rejected ValueBounds = new(RejectReason.ValueBounds, "the value is, or would become, longer than this cluster allows");
    private static readonly Rejected Expired = new(
        RejectReason.SessionExpired, "the session has expired; open a new one");
    private static readonly Rejected Window = new(
        RejectReason.SessionWindow,
        "the sequence number is at or below the session's low-water mark, so its reply is no longer kept");
    private static readonly Rejected Future = new(
        RejectReason.SessionInFuture,
        "the session's start time is more than one session lifetime in the future; check the nodes' clocks");

    private static readonly Rejected Level = new(
        RejectReason.FeatureLevel,
        $"the request needs a higher feature level than the cluster has: {Core.Requests.FeatureLevels.Remedy}");

    private static readonly Rejected Written = new(
        RejectReason.ShardWritten,
        "the shard was written to before the restore began, and the restore is not allowed to overwrite it");

    private static readonly Rejected Cluster = new(
        RejectReason.OtherCluster,
        "the session token belongs to another cluster, possibly the one that this cluster was restored from; "
        + "start a new session without a token");

    private static readonly Rejected Reused = new(
        RejectReason.RequestIdReused,
        "this request id was already used for a different write to this key; use a new id for each new write");

    private static readonly Rejected Expiry = new(
        RejectReason.ExpiryBounds,
        "the TTL of a key or lock must be positive and at most 36525 days; a key without a TTL never expires");

    /// <summary>Of a value that stood in the way.</summary>
    /// <param name="value">Its beginning.</param>
    /// <param name="isCut">It goes on.</param>
    public static Rejected Of(RejectReason reason, ReadOnlySpan<byte> value, bool isCut) => reason switch
    {
        RejectReason.NotANumber when !isCut && NumberOnLine(value) is { } number => new(
            reason,
            $"the key's value is {number} followed by a line break, so it is not an integer; nothing was changed. "
            + "Store the number without the line break, which echo adds and printf does not"),
        RejectReason.NotANumber => new(
            reason,
            $"the key's value is {Excerpt(value, isCut)}, which is not a signed 64-bit decimal integer; "
            + "nothing was changed"),
        RejectReason.NumberRange => new(
            reason,
            $"the key's value is {Excerpt(value, isCut)}, and the sum would overflow a signed 64-bit integer; "
            + "nothing was changed"),
        _ => Of(reason),
    };

    private static readonly Rejected Shards = new(
        RejectReason.SeveralShards,
        "the batch has keys in several shards, but all keys of a batch must be in one shard; nothing was done");

    /// <summary>Of an operation in a batch: a batch itself is held against its bounds at the door.</summary>
    private static readonly Rejected Room = new(
        RejectReason.BatchBounds,
        $"a batch or transaction can return at most {Batch.ReadBytesMax} bytes of values, and its appends and expiry "
        + $"changes can rewrite at most {Batch.RewrittenBytesMax} bytes of stored values. This operation would exceed "
        + "a limit and was not applied; in a transaction, no operation is applied. "
        + "Use fewer large values in one request");

    private static readonly Rejected Late = new(
        RejectReason.LockLost, "the request's lock token is not valid: the lock has expired or was released, or this "
        + "cluster never issued the token; nothing was done. Acquire the lock again and use the new token");

    private static readonly Rejected Object = new(
        RejectReason.IsObject,
        "the key holds a large value that is stored in parts, which this operation does not support; nothing was "
        + "changed. Get, put or delete the whole value instead");

    private static readonly Rejected Line = new(
        RejectReason.LockLine,
        $"the limit of {AcquireLock.WaitersMax} clients waiting for this lock is reached; try again later");

    private static readonly Rejected Collection = new(
        RejectReason.CollectionChanged, "the collection's indexes are not as the request expects; nothing was done");

    public static Rejected Of(RejectReason reason) => reason switch
    {
        RejectReason.Malformed => Malformed,
        RejectReason.KeyBounds => KeyBounds,
        RejectReason.ValueBounds => ValueBounds,
        RejectReason.SessionExpired => Expired,
        RejectReason.SessionWindow => Window,
        RejectReason.SessionInFuture => Future,
        RejectReason.FeatureLevel => Level,
        RejectReason.ShardWritten => Written,
        RejectReason.OtherCluster => Cluster,
        RejectReason.RequestIdReused => Reused,
        RejectReason.ExpiryBounds => Expiry,
        RejectReason.SeveralShards => Shards,
        RejectReason.BatchBounds => Room,
        RejectReason.LockLost => Late,
        RejectReason.LockLine => Line,
        RejectReason.IsObject => Object,
        RejectReason.CollectionChanged => Collection,
        _ => throw new Core.Wire.CoreFormatException($"unknown rejection reason {reason}"),
    };

    private static string Excerpt(ReadOnlySpan<byte> value, bool isCut)
    {
        var end = isCut ? "..." : "";
        return value.IsEmpty ? "empty"
            : ObjectHead.IsHead(value) ? "a large value"
            : value.ContainsAnyExceptInRange((byte)' ', (byte)'~') ? $"0x{Convert.ToHexString(value)}{end}"
            : $"'{Encoding.ASCII.GetString(value)}{end}'";
    }

    private static long? NumberOnLine(ReadOnlySpan<byte> value) => value.EndsWith((byte)'\n') && long.TryParse(
        value.TrimEnd("\r\n"u8), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
        ? number
        : null;
}
