using ShardedKv.Engine.Admission;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Memory;

/// <summary>The memory that clients can make a node hold, through all APIs together. Safe for any thread.</summary>
internal sealed class ClientMemory(long bytesMax) : IClientMemory
{
    private readonly Lock _lock = new();
    private readonly MemoryShares _shares = new(bytesMax);
    private long _shortages;

    public long BytesMax => bytesMax;

    /// <summary>Rises whenever somebody does not get memory at once.</summary>
    public long Shortages => Volatile.Read(ref _shortages);

    public bool HasWaiters => _shares.HasWaiters;

    /// <summary>Set by an HTTP server whose limit on connections may be lower than this memory allows.</summary>
    public Func<bool>? HasFewConnectionsLeft { get; set; }

    public bool IsCrowded => _shares.IsCrowded || HasFewConnectionsLeft?.Invoke() == true;

    private static MonotonicTime Now => new(Environment.TickCount64);

    public long Held(MemoryUse use)
    {
        lock (_lock)
        {
            return _shares.Held(use);
        }
    }

    public bool TryTake(MemoryUse use, long bytes)
    {
        lock (_lock)
        {
            var isTaken = _shares.TryTake(use, bytes);
            _shortages += isTaken ? 0 : 1;
            return isTaken;
        }
    }

    public void Take(MemoryUse use, long bytes)
    {
        lock (_lock)
        {
            _shares.Take(use, bytes);
        }
    }

    /// <returns>False: there was no room within <paramref name="patience"/>, or the caller has cancelled.</returns>
    public async ValueTask<bool> TakeAsync(MemoryUse use, long bytes, TimeSpan patience, CancellationToken cancellation)
    {
        TaskCompletionSource granted;
        LinkedListNode<MemoryWaiter> place;
        lock (_lock)
        {
            if (_shares.TryTake(use, bytes))
            {
                return true;
            }

            _shortages++;
            granted = new(TaskCreationOptions.RunContinuationsAsynchronously);
            place = _shares.Wait(new(use, bytes, Now, granted.SetResult));
        }

        await granted.Task.WaitAsync(patience, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            return _shares.EndWait(place);
        }
    }

    public void Release(MemoryUse use, long bytes)
    {
        var now = Now;
        lock (_lock)
        {
            _shares.Release(use, bytes, now);
        }
    }
}
