using ShardedKv.Core.Formats;

namespace ShardedKv.Core.Requests;

/// <summary>After how long a request has its key expire, as RequestMessage of log.proto has it: in milliseconds, 0 for never.</summary>
internal static class ExpiryField
{
    public const int Number = 12;

    /// <summary>Rounded up: late, never early.</summary>
    public static long Of(KvRequest request) => (long)Math.Ceiling(After(request)?.TotalMilliseconds ?? 0);

    /// <returns>Null: never, or the request says nothing of it.</returns>
    public static TimeSpan? After(KvRequest request) => request switch
    {
        Put put => put.ExpiresAfter,
        CompareAndSet set => set.ExpiresAfter,
        Expire expire => expire.After,
        AcquireLock acquire => acquire.For,
        RenewLock renew => renew.For,
        _ => null,
    };

    /// <exception cref="CoreFormatException">Beyond the bounds, which are judged before a request is encoded.</exception>
    public static long Checked(long milliseconds) => milliseconds >= 0 && milliseconds <= ExpiryBounds.Max.TotalMilliseconds
        ? milliseconds
        : throw new CoreFormatException($"the TTL of {milliseconds} ms is out of range");

    public static TimeSpan? ToTime(long milliseconds) => milliseconds == 0 ? null : TimeSpan.FromMilliseconds(milliseconds);
}
