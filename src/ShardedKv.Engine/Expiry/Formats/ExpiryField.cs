using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Expiry;

/// <summary>
/// Converts a request's TTL to and from its field in RequestMessage of log.proto. The field is in milliseconds, and 0
/// means that the key never expires.
/// </summary>
internal static class ExpiryField
{
    public const int Number = 12;

    /// <summary>Converts a TTL to milliseconds. It rounds up, so that a key never expires early.</summary>
    public static long Of(TimeSpan? after) => (long)Math.Ceiling(after?.TotalMilliseconds ?? 0);

    /// <exception cref="CoreFormatException">The TTL is out of range. A valid request cannot cause this, because its
    /// TTL is checked before it is encoded.</exception>
    public static long Checked(long milliseconds) =>
        milliseconds >= 0 && milliseconds <= ExpiryBounds.Max.TotalMilliseconds
            ? milliseconds
            : throw new CoreFormatException($"the TTL of {milliseconds} ms is out of range");

    public static TimeSpan? ToTime(long milliseconds) =>
        milliseconds == 0 ? null : TimeSpan.FromMilliseconds(milliseconds);
}
