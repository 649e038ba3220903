using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Index;

/// <summary>Tells the <see cref="IndexPace"/>, which may be in another process, that a query waits for the index.
/// Thread-safe.</summary>
internal sealed class IndexInterest(StoreCalls store, IndexKeys keys)
{
    /// <summary>A process writes at most this often, however many queries it has.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private long _nextAt = long.MinValue;

    /// <summary>Does not wait. If the write fails, queries only get their events a little later.</summary>
    public void Show()
    {
        var (now, next) = (Environment.TickCount64, Volatile.Read(ref _nextAt));
        if (now >= next
            && Interlocked.CompareExchange(ref _nextAt, now + (long)Interval.TotalMilliseconds, next) == next)
        {
            _ = WriteAsync();
        }
    }

    private async Task WriteAsync()
    {
        Task write = (store with { Timeout = Interval }).CommitAsync([], [new Put(keys.Wanted, default)]);
        await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
