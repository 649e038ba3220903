namespace ShardedKv.Actors.Memory;

/// <summary>The memory that clients can make a node hold, through all APIs together. Safe for any thread.</summary>
internal sealed class ClientMemory(long bytesMax)
{
    /// <summary>
    /// Once the first waiter has waited this long, the newest goes first: the old ones are then likely part of a burst
    /// that the node cannot take, and would only make later clients miss their deadlines too.
    /// </summary>
    private const long OverdueMilliseconds = 500;

    /// <summary>Each release tries so many waiters that do not fit before it gives up.</summary>
    private const int MissesMax = 8;

    private readonly Lock _lock = new();
    private readonly MemoryShares _shares = new(bytesMax);
    private readonly LinkedList<Waiter> _waiters = [];
    private long _shortages;

    public long BytesMax => bytesMax;

    /// <summary>Rises whenever somebody does not get memory at once.</summary>
    public long Shortages => Volatile.Read(ref _shortages);

    public bool HasWaiters => _waiters.Count > 0;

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
            var isTaken = TryAdd(use, bytes);
            _shortages += isTaken ? 0 : 1;
            return isTaken;
        }
    }

    /// <summary>For memory that is in use already, or whose user cannot be refused. Others get so much less.</summary>
    public void Take(MemoryUse use, long bytes)
    {
        lock (_lock)
        {
            _shares.Add(use, bytes);
        }
    }

    /// <returns>False: there was no room within <paramref name="patience"/>, or the caller has cancelled.</returns>
    public async ValueTask<bool> TakeAsync(MemoryUse use, long bytes, TimeSpan patience, CancellationToken cancellation)
    {
        LinkedListNode<Waiter> place;
        lock (_lock)
        {
            if (TryAdd(use, bytes))
            {
                return true;
            }

            _shortages++;
            place = _waiters.AddLast(new Waiter(use, bytes, Environment.TickCount64));
        }

        await place.Value.Granted.Task.WaitAsync(patience, cancellation)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_lock)
        {
            var isGranted = place.List is null;
            place.List?.Remove(place);
            return isGranted;
        }
    }

    public void Release(MemoryUse use, long bytes)
    {
        lock (_lock)
        {
            _shares.Add(use, -bytes);
            if (_waiters.First is { } first)
            {
                Grant(newestFirst: Environment.TickCount64 - first.Value.Since > OverdueMilliseconds);
            }
        }
    }

    private bool TryAdd(MemoryUse use, long bytes)
    {
        var fits = _shares.Fits(use, bytes);
        _shares.Add(use, fits ? bytes : 0);
        return fits;
    }

    private void Grant(bool newestFirst)
    {
        var misses = 0;
        for (var place = newestFirst ? _waiters.Last : _waiters.First; place is not null && misses < MissesMax;)
        {
            var next = newestFirst ? place.Previous : place.Next;
            if (TryAdd(place.Value.Use, place.Value.Bytes))
            {
                _waiters.Remove(place);
                place.Value.Granted.SetResult();
            }
            else
            {
                misses++;
            }

            place = next;
        }
    }

    private sealed record Waiter(MemoryUse Use, long Bytes, long Since)
    {
        public TaskCompletionSource Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
