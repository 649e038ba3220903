using System.Collections.Concurrent;

namespace ShardedKv.Node.Security;

/// <summary>A cache of things that are cheap to find out again. It is emptied when it is full. Any thread.</summary>
/// <param name="bytesMax">The limit on the sum of the sizes that <see cref="Set"/> is told.</param>
internal sealed class BoundedCache<TKey, TValue>(int bytesMax)
    where TKey : notnull
    where TValue : class
{
    private const int EntryBytes = 128;

    private readonly ConcurrentDictionary<TKey, TValue> _entries = new();
    private int _bytes;

    public TValue? Find(TKey key) => _entries.TryGetValue(key, out var value) ? value : null;

    /// <param name="bytes">Roughly the memory that the key and the value take.</param>
    public void Set(TKey key, TValue value, int bytes)
    {
        if (Interlocked.Add(ref _bytes, EntryBytes + bytes) > bytesMax)
        {
            Volatile.Write(ref _bytes, 0);
            _entries.Clear();
        }

        _entries[key] = value;
    }
}
