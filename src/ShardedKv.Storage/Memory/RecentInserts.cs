using ShardedKv.Core.Keys;

namespace ShardedKv.Storage.Memory;

/// <summary>Remembers a memtable's newest entry for each of many key prefixes. Events, outboxes and change histories
/// end in a rising number, so their next key belongs right behind it, and needs no search of the skip list.</summary>
internal sealed class RecentInserts
{
    private const int Slots = 2048;

    /// <summary>A table with fewer entries is searched quickly, and an idle replica should not hold much.</summary>
    private const int EntriesMin = 256;

    private uint[]? newest;
    private int entries;

    /// <returns>The entry that the key belongs right behind, or null if that is not known.</returns>
    public MemtableEntry? PredecessorOf(ReadOnlySpan<byte> key, MemtableArena arena) =>
        Among(sizeof(long), key, arena) ?? Among(2 * sizeof(long), key, arena);

    public void Add(MemtableEntry entry)
    {
        if (++entries >= EntriesMin)
        {
            newest ??= new uint[Slots];
            var key = entry.Key;
            newest[SlotOf(key, sizeof(long))] = newest[SlotOf(key, 2 * sizeof(long))] = entry.Address;
        }
    }

    private static int SlotOf(ReadOnlySpan<byte> key, int numberBytes) =>
        (int)((RoutingKey.Of(key[..Math.Max(0, key.Length - numberBytes)]).Value + (uint)numberBytes) % Slots);

    private MemtableEntry? Among(int numberBytes, ReadOnlySpan<byte> key, MemtableArena arena) =>
        newest?[SlotOf(key, numberBytes)] is { } address and not MemtableArena.None
        && new MemtableEntry(arena, address) is var entry && entry.Key.SequenceCompareTo(key) < 0
        && (entry.Next() is not { } next || next.Key.SequenceCompareTo(key) > 0)
            ? entry
            : null;
}
