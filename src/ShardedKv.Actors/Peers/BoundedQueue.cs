using System.Diagnostics.CodeAnalysis;

namespace ShardedKv.Actors.Peers;

/// <summary>A FIFO queue with a limit on the total size of its items.</summary>
/// <param name="bytesMax">The limit. Reserved items have a separate budget of the same size.</param>
/// <param name="overhead">The bytes that are counted for each item in addition to its length.</param>
internal sealed class BoundedQueue(long bytesMax, int overhead)
{
    private readonly Queue<(object Item, int Bytes, bool IsReserved)> _items = new();
    private long _bytes;
    private long _reservedBytes;

    public int Count => _items.Count;

    public IEnumerable<object> Items => _items.Select(waiting => waiting.Item);

    /// <param name="isReserved">Whether the item counts against the reserved budget, which other items cannot use
    /// up.</param>
    /// <returns>False if the item would exceed its budget, and was not added.</returns>
    public bool TryAdd(object item, int length, bool isReserved = false)
    {
        var bytes = length + overhead;
        if (Held(isReserved) + bytes > bytesMax)
        {
            return false;
        }

        _items.Enqueue((item, bytes, isReserved));
        Held(isReserved) += bytes;
        return true;
    }

    /// <param name="bytes">The item's size, including the overhead.</param>
    public bool TryTake([NotNullWhen(true)] out object? item, out int bytes)
    {
        var there = _items.TryDequeue(out var next);
        (item, bytes) = (next.Item, next.Bytes);
        Held(next.IsReserved) -= bytes;
        return there;
    }

    public void Clear()
    {
        _items.Clear();
        (_bytes, _reservedBytes) = (0, 0);
    }

    private ref long Held(bool isReserved) => ref isReserved ? ref _reservedBytes : ref _bytes;
}
