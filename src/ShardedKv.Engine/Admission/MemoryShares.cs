using ShardedKv.Raft;

namespace ShardedKv.Engine.Admission;

/// <summary>Divides the memory budget for clients among its uses, and queues those who wait for memory.</summary>
/// <remarks>Each <see cref="MemoryUse"/> except <see cref="MemoryUse.Arriving"/> has a tenth of the budget reserved.
/// The other six tenths are shared, first come, first served. The class reads no clock and is not thread-safe;
/// <c>ClientMemory</c> adds the clock and the lock.</remarks>
internal sealed class MemoryShares(long bytesMax)
{
    public const long SmallBytesMax = 128 * 1024;

    /// <summary>Once the oldest waiter has waited this long, the newest is served first. The old waiters are then
    /// probably part of a burst that the node cannot handle, and would only make later clients miss their deadlines
    /// too.</summary>
    private const long OverdueMilliseconds = 500;

    /// <summary>A release stops looking for waiters after this many have not fit.</summary>
    private const int MissesMax = 8;

    private readonly long[] _held = new long[Enum.GetValues<MemoryUse>().Length];
    private readonly LinkedList<MemoryWaiter> _waiters = [];

    public bool HasWaiters => _waiters.Count > 0;

    /// <summary>Whether a quarter of the budget is in use. That is less than connections or streams alone may take, so
    /// there is still room for every use.</summary>
    public bool IsCrowded => _held.Sum() >= bytesMax / 4;

    public static MemoryUse UseOf(long bytes) => bytes <= SmallBytesMax ? MemoryUse.Small : MemoryUse.Large;

    public long Held(MemoryUse use) => _held[(int)use];

    /// <summary>Charges memory even if that exceeds the budget.</summary>
    public void Take(MemoryUse use, long bytes) => _held[(int)use] += bytes;

    public bool TryTake(MemoryUse use, long bytes)
    {
        var fits = Fits(use, bytes);
        Take(use, fits ? bytes : 0);
        return fits;
    }

    /// <returns>The waiter's node in the queue, to be passed to <see cref="EndWait"/>.</returns>
    public LinkedListNode<MemoryWaiter> Wait(MemoryWaiter waiter) => _waiters.AddLast(waiter);

    /// <summary>Removes a waiter from the queue if it is still waiting.</summary>
    /// <returns>True if the waiter has already been granted its memory.</returns>
    public bool EndWait(LinkedListNode<MemoryWaiter> place)
    {
        if (place.List is null)
        {
            return true;
        }

        _waiters.Remove(place);
        return false;
    }

    /// <summary>Gives memory back, and hands it on to the waiters that fit.</summary>
    public void Release(MemoryUse use, long bytes, MonotonicTime now)
    {
        Take(use, -bytes);
        var newestFirst = now.Milliseconds - _waiters.First?.Value.Since.Milliseconds > OverdueMilliseconds;
        var misses = 0;
        for (var place = newestFirst ? _waiters.Last : _waiters.First; place is not null && misses < MissesMax;)
        {
            var next = newestFirst ? place.Previous : place.Next;
            if (TryTake(place.Value.Use, place.Value.Bytes))
            {
                _waiters.Remove(place);
                place.Value.Granted();
            }
            else
            {
                misses++;
            }

            place = next;
        }
    }

    /// <summary>A single large request or reply always fits, however small the budget is.</summary>
    private bool Fits(MemoryUse use, long bytes)
    {
        if (Held(use) + bytes <= Reserved(use) || (Held(use) == 0 && use is MemoryUse.Large or MemoryUse.Replies))
        {
            return true;
        }

        var shared = 0L;
        for (var other = MemoryUse.Connections; other <= MemoryUse.Arriving; other++)
        {
            shared += Math.Max(0, Held(other) + (other == use ? bytes : 0) - Reserved(other));
        }

        return shared <= bytesMax / 10 * 6;
    }

    private long Reserved(MemoryUse use) => use == MemoryUse.Arriving ? 0 : bytesMax / 10;
}

/// <summary>Describes a caller that waits for memory.</summary>
/// <param name="Granted">Is called when the memory has been charged to the waiter. It must not call back into
/// <see cref="MemoryShares"/>.</param>
internal readonly record struct MemoryWaiter(MemoryUse Use, long Bytes, MonotonicTime Since, Action Granted);

/// <summary>Gives thread-safe access to a node's <see cref="MemoryShares"/>.</summary>
internal interface IClientMemory
{
    /// <summary>Whether what is left is kept for the requests of groups that answer.</summary>
    bool IsCrowded { get; }

    bool TryTake(MemoryUse use, long bytes);

    /// <summary>Charges memory even beyond the budget, which leaves less for others. Use this for memory that is
    /// already in use, or whose user cannot be refused.</summary>
    void Take(MemoryUse use, long bytes);

    void Release(MemoryUse use, long bytes);
}
