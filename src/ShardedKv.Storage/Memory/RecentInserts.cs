using ShardedKv.Core.Keys;

namespace ShardedKv.Storage.Memory;

/// <summary>Remembers a memtable's newest entries for each of many key prefixes. Events, outboxes and change histories
/// end in a rising number, so their next key belongs right behind those, and needs no search of the skip list.
/// </summary>
internal sealed class RecentInserts
{
    /// <summary>The levels of the skip list that it knows. One entry in 64 is higher.</summary>
    public const int Levels = 3;

    private const int Slots = 2048;

    /// <summary>A table with fewer entries is searched quickly, and an idle replica should not hold much.</summary>
    private const int EntriesMin = 256;

    // For each slot, the newest entry on each level.
    private uint[]? newest;
    private int entries;

    /// <summary>Links an entry into the skip list if its predecessors are known, and remembers it.</summary>
    /// <returns>False if the caller has to link it.</returns>
    public bool TryLink(MemtableEntry added, int height, MemtableArena arena)
    {
        if (++entries < EntriesMin)
        {
            return false;
        }

        var key = added.Key;
        Span<uint> one = SlotOf(key, sizeof(long)), other = SlotOf(key, 2 * sizeof(long));
        var known = height > Levels ? []
            : ArePredecessors(one[..height], key, arena) ? one[..height]
            : ArePredecessors(other[..height], key, arena) ? other[..height]
            : [];
        for (var level = 0; level < known.Length; level++)
        {
            added.InsertAfter(new MemtableEntry(arena, known[level]), level);
        }

        one[..Math.Min(height, Levels)].Fill(added.Address);
        other[..Math.Min(height, Levels)].Fill(added.Address);
        return !known.IsEmpty;
    }

    private static bool ArePredecessors(ReadOnlySpan<uint> addresses, ReadOnlySpan<byte> key, MemtableArena arena)
    {
        for (var level = 0; level < addresses.Length; level++)
        {
            var entry = new MemtableEntry(arena, addresses[level]);
            if (entry.Address == MemtableArena.None || entry.Key.SequenceCompareTo(key) >= 0
                || (entry.Next(level) is { } next && next.Key.SequenceCompareTo(key) < 0))
            {
                return false;
            }
        }

        return true;
    }

    private Span<uint> SlotOf(ReadOnlySpan<byte> key, int numberBytes) => (newest ??= new uint[Slots * Levels]).AsSpan(
        Levels * (int)((RoutingKey.Of(key[..Math.Max(0, key.Length - numberBytes)]).Value + (uint)numberBytes) % Slots),
        Levels);
}
