using ShardedKv.Core.Entities;

namespace ShardedKv.Persistence.Recoveries;

/// <summary>Keeps the events that came with a snapshot until the journal plugin replays them. The class is thread-safe.
/// </summary>
/// <remarks>The two plugins have a mailbox each. So the last write of an actor's previous incarnation can reach the
/// journal after the snapshot store has read, and the events are then dropped. So are the oldest, if too many wait.
/// The journal reads again whatever is not here.</remarks>
internal sealed class FirstEvents
{
    private const long BytesMax = 32 << 20;
    private const int EntryBytes = 512;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, LinkedListNode<Entry>> _byId = new(StringComparer.Ordinal);
    private readonly LinkedList<Entry> _oldestFirst = [];
    private long _bytes;

    /// <summary>Call it before waiting for the process's writes of the ID, and before reading.</summary>
    public Entry Begin(string id)
    {
        var entry = new Entry(id);
        lock (_lock)
        {
            Remove(id);
            _byId[id] = _oldestFirst.AddLast(entry);
            Charge(entry, EntryBytes);
        }

        return entry;
    }

    /// <param name="bytes">The memory that the state's rows keep alive.</param>
    public void Fill(Entry entry, EntityState state, int bytes)
    {
        lock (_lock)
        {
            if (IsKept(entry))
            {
                entry.State = state;
                Charge(entry, bytes);
            }
        }
    }

    /// <summary>Call it after queueing a write of the ID.</summary>
    public void Drop(string id)
    {
        lock (_lock)
        {
            Remove(id);
        }
    }

    /// <returns>Null if the events were dropped.</returns>
    public EntityState? Take(Entry entry)
    {
        lock (_lock)
        {
            var state = entry.State;
            if (IsKept(entry))
            {
                Remove(entry.Id);
            }

            return state;
        }
    }

    private bool IsKept(Entry entry) => _byId.GetValueOrDefault(entry.Id)?.Value == entry;

    private void Charge(Entry entry, int bytes)
    {
        (entry.Bytes, _bytes) = (entry.Bytes + bytes, _bytes + bytes);
        while (_bytes > BytesMax)
        {
            Remove(_oldestFirst.First!.Value.Id);
        }
    }

    private void Remove(string id)
    {
        if (_byId.Count > 0 && _byId.Remove(id, out var node))
        {
            _oldestFirst.Remove(node);
            (_bytes, node.Value.State) = (_bytes - node.Value.Bytes, null);
        }
    }

    internal sealed class Entry(string id)
    {
        public string Id => id;

        public EntityState? State { get; set; }

        public long Bytes { get; set; }
    }
}
