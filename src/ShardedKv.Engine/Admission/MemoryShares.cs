using ShardedKv.Raft;

namespace ShardedKv.Engine.Admission;

/// <summary>Decides who gets the clients' memory, and who waits for it. Pure; one caller at a time.</summary>
/// <remarks>Four uses own a tenth each. The other six tenths go to whoever comes first.</remarks>
internal sealed class MemoryShares(long bytesMax)
{
    public const long SmallBytesMax = 128 * 1024;

    /// <summary>
    /// Once the first waiter has waited this long, the newest goes first: the old ones are then likely part of a burst
    /// that the node cannot take, and would only make later clients miss their deadlines too.
    /// </summary>
    private const long OverdueMilliseconds = 500;

    /// <summary>Each release tries so many waiters that do not fit before it gives up.</summary>
    private const int MissesMax = 8;

    private readonly long[] _held = new long[Enum.GetValues<MemoryUse>().Length];
    private readonly LinkedList<MemoryWaiter> _waiters = [];

    public bool HasWaiters => _waiters.Count > 0;

    public static MemoryUse UseOf(long bytes) => bytes <= SmallBytesMax ? MemoryUse.Small : MemoryUse.Large;

    public long Held(MemoryUse use) => _held[(int)use];

    public void Take(MemoryUse use, long bytes) => _held[(int)use] += bytes;

    public bool TryTake(MemoryUse use, long bytes)
    {
        var fits = Fits(use, bytes);
        Take(use, fits ? bytes : 0);
        return fits;
    }

    /// <returns>The place to give to <see cref="EndWait"/>.</returns>
    public LinkedListNode<MemoryWaiter> Wait(MemoryWaiter waiter) => _waiters.AddLast(waiter);

    /// <returns>Whether the waiter has got its memory.</returns>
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
        if (Held(use) + bytes <= Owned(use) || (Held(use) == 0 && use is MemoryUse.Large or MemoryUse.Replies))
        {
            return true;
        }

        var shared = 0L;
        for (var other = MemoryUse.Connections; other <= MemoryUse.Arriving; other++)
        {
            shared += Math.Max(0, Held(other) + (other == use ? bytes : 0) - Owned(other));
        }

        return shared <= bytesMax / 10 * 6;
    }

    private long Owned(MemoryUse use) => use == MemoryUse.Arriving ? 0 : bytesMax / 10;
}

/// <param name="Granted">Is called when the waiter has its memory. It must not use the shares.</param>
internal readonly record struct MemoryWaiter(MemoryUse Use, long Bytes, MonotonicTime Since, Action Granted);

/// <summary>A node's <see cref="MemoryShares"/>, behind the lock and the clock that its shell adds.</summary>
internal interface IClientMemory
{
    bool TryTake(MemoryUse use, long bytes);

    /// <summary>For memory that is in use already, or whose user cannot be refused. Others get so much less.</summary>
    void Take(MemoryUse use, long bytes);

    void Release(MemoryUse use, long bytes);
}
