using System.Diagnostics.CodeAnalysis;

namespace ShardedKv.Actors.Peers;

/// <summary>Items in the order of their arrival, up to so many bytes of them.</summary>
/// <param name="bytesMax">An item that would pass it is not taken. Reserved items have as much again.</param>
/// <param name="overhead">Of each item, beside its own bytes.</param>
internal sealed class BoundedQueue(long bytesMax, int overhead)
{
    private readonly Queue<(object Item, int Bytes, bool IsReserved)> _items = new();
    private long _bytes;
    private long _reservedBytes;

    public int Count => _items.Count;

    public IEnumerable<object> Items => _items.Select(waiting => waiting.Item);

    /// <param name="isReserved">Items of the other sort cannot take its room.</param>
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

    /// <param name="bytes">With the overhead.</param>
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
