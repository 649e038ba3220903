namespace ShardedKv.Persistence.Formats;

/// <summary>The time in ticks, but never the same or an earlier one twice in this process.</summary>
internal static class Stamps
{
    private static long _last;

    public static long Next()
    {
        while (true)
        {
            var last = Volatile.Read(ref _last);
            var next = Math.Max(last + 1, DateTime.UtcNow.Ticks);
            if (Interlocked.CompareExchange(ref _last, next, last) == last)
            {
                return next;
            }
        }
    }
}
