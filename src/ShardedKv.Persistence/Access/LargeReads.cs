using System.Runtime.CompilerServices;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Access;

/// <summary>Lets only so many reads of megabytes run at once, so that many recoveries do not exhaust the
/// heap.</summary>
/// <param name="turnMax">A read that takes longer is probably waiting for its shard. It goes on, but gives up its turn.
/// Further reads of its partition then take no turn until the shard has answered a small read.</param>
internal sealed class LargeReads(int atOnce, TimeSpan turnMax) : IDisposable
{
    /// <summary>A page of 4 MiB is copied several times on its way to an actor, and such arrays fragment the
    /// heap.</summary>
    private const long HeapBytesPerRead = 128L << 20;

    private const int AtOnceMax = 64;

    private readonly SemaphoreSlim _turns = new(atOnce);
    private readonly ConditionalWeakTable<PartitionKeys, object?> _stalled = [];

    /// <summary>All journals of a process share its heap.</summary>
    public static LargeReads Shared { get; } = new(
        (int)Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / HeapBytesPerRead, 1, AtOnceMax),
        TimeSpan.FromSeconds(1));

    public async Task<T> RunAsync<T>(StoreCalls store, PartitionKeys partition, Func<Task<T>> read)
    {
        await _turns.WaitAsync().ConfigureAwait(false);
        while (_stalled.TryGetValue(partition, out _))
        {
            _turns.Release();
            await store.GetAsync(partition.Tip).ConfigureAwait(false);
            _stalled.Remove(partition);
            await _turns.WaitAsync().ConfigureAwait(false);
        }

        Task<T> reading;
        try
        {
            reading = read();
            await ((Task)reading).WaitAsync(turnMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!reading.IsCompleted)
            {
                _stalled.AddOrUpdate(partition, null);
            }
        }
        finally
        {
            _turns.Release();
        }

        return await reading.ConfigureAwait(false);
    }

    public void Dispose() => _turns.Dispose();
}
