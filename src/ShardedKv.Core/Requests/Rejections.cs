using System.Text;

namespace ShardedKv.Core.Requests;

/// <summary>The words that go with a reason. They depend on nothing else, so that a reply given again is the same reply.</summary>
internal static class Rejections
{
    private static readonly Rejected Malformed = new(RejectReason.Malformed, "the bytes are not a command, or its stamp contradicts itself");
    /// <summary>Of what was sent as a read.</summary>
    public static readonly Rejected NoRead = new(RejectReason.Malformed, "the bytes are no read that this version knows");

    private static readonly Rejected KeyBounds = new(RejectReason.KeyBounds, "the key is empty or longer than this cluster allows");
    private static readonly Rejected ValueBounds = new(RejectReason.ValueBounds, "the value is, or would become, longer than this cluster allows");
    private static readonly Rejected Expired = new(RejectReason.SessionExpired, "the session's lifetime is over; open a new one");
    private static readonly Rejected Window = new(RejectReason.SessionWindow, "the sequence is at or below the session's low-water mark");
    private static readonly Rejected Future = new(RejectReason.SessionInFuture, "the session's opening time is more than a lifetime ahead");

    private static readonly Rejected Level = new(
        RejectReason.FeatureLevel, "the cluster's feature level is below what the request needs: not every node of it knows the request yet");

    private static readonly Rejected Written = new(
        RejectReason.ShardWritten, "the shard was written to before the restore began, and the restore may not overwrite");

    private static readonly Rejected Cluster = new(
        RejectReason.OtherCluster,
        "the session's token is of another cluster, whose data this one may have been restored from; begin a new session without a token");

    private static readonly Rejected Reused = new(
        RejectReason.RequestIdReused, "another write of this key was asked for under the same id; a new one needs a new id");

    private static readonly Rejected Expiry = new(
        RejectReason.ExpiryBounds, "a key expires after a positive time of at most 36525 days, and so does a lock; a key without one stays for ever");

    /// <summary>Of a value that stood in the way.</summary>
    /// <param name="value">Its beginning.</param>
    /// <param name="isCut">It goes on.</param>
    public static Rejected Of(RejectReason reason, ReadOnlySpan<byte> value, bool isCut) => reason switch
    {
        RejectReason.NotANumber => new(reason, $"the key's value is {Excerpt(value, isCut)}, which is no decimal text of a signed 64-bit number; nothing was changed"),
        RejectReason.NumberRange => new(reason, $"the key's value is {Excerpt(value, isCut)}, and the sum lies beyond a signed 64-bit number; nothing was changed"),
        _ => Of(reason),
    };

    private static readonly Rejected Shards = new(RejectReason.SeveralShards, "the batch has keys of several shards, and a batch takes keys of one; nothing was done");

    /// <summary>Of an operation in a batch: a batch itself is held against its bounds at the door.</summary>
    private static readonly Rejected Room = new(
        RejectReason.BatchBounds,
        $"a batch or transaction can return {Batch.ReadBytesMax} bytes of values, and its appends and expiry changes can "
        + $"rewrite {Batch.RewrittenBytesMax} bytes of stored values. This operation is beyond that and was not done; a "
        + "transaction then does nothing at all. Use fewer large values in one request");

    private static readonly Rejected Late = new(
        RejectReason.LockLost, "the request's lock token is not valid: the lock has expired or was released, or this "
        + "cluster never issued the token; nothing was done. Acquire the lock again and use the new token");

    private static readonly Rejected Object = new(
        RejectReason.IsObject, "the key's value is so large that it is stored in parts, and nothing can be added to it; nothing was changed. Write the key anew");

    private static readonly Rejected Line = new(
        RejectReason.LockLine, $"{AcquireLock.WaitersMax} wait for the lock already, and no more can; try again later");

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
        _ => throw new Formats.CoreFormatException($"a rejection for the reason {reason}"),
    };

    private static string Excerpt(ReadOnlySpan<byte> value, bool isCut)
    {
        var end = isCut ? "..." : "";
        return value.IsEmpty ? "empty"
            : ObjectHead.IsHead(value) ? "a large value"
            : value.ContainsAnyExceptInRange((byte)' ', (byte)'~') ? $"0x{Convert.ToHexString(value)}{end}"
            : $"'{Encoding.ASCII.GetString(value)}{end}'";
    }
}
