using ShardedKv.Core.Formats;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Expiry;

/// <summary>After how long a request has its key expire, as RequestMessage of log.proto has it: in milliseconds, 0 for never.</summary>
internal static class ExpiryField
{
    public const int Number = 12;

    /// <summary>Rounded up: late, never early.</summary>
    public static long Of(TimeSpan? after) => (long)Math.Ceiling(after?.TotalMilliseconds ?? 0);

    /// <exception cref="CoreFormatException">Beyond the bounds, which are judged before a request is encoded.</exception>
    public static long Checked(long milliseconds) => milliseconds >= 0 && milliseconds <= ExpiryBounds.Max.TotalMilliseconds
        ? milliseconds
        : throw new CoreFormatException($"the TTL of {milliseconds} ms is out of range");

    public static TimeSpan? ToTime(long milliseconds) => milliseconds == 0 ? null : TimeSpan.FromMilliseconds(milliseconds);
}
