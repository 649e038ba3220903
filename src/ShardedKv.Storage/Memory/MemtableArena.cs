using System.Runtime.InteropServices;

namespace ShardedKv.Storage.Memory;

/// <summary>The memory of one memtable: records that lie in a few arrays and refer to each other by address. One
/// thread adds records, and any number read them without a lock.</summary>
/// <remarks>A memtable lives long enough to reach the garbage collector's oldest generation. With an object for each
/// key, value and link, the collector would copy them all twice and search the old ones for new links each time.
/// </remarks>
internal sealed class MemtableArena
{
    /// <summary>No record has this address.</summary>
    public const uint None = 0;

    // An address counts in these units, so that 32 bits reach 32 GiB, and a record's numbers are aligned.
    private const int UnitBytes = 8;
    private const int OffsetBits = 13;
    private const int ChunkBytesMax = UnitBytes << OffsetBits;

    // An idle replica should not hold much.
    private const int FirstChunkBytes = 512;

    private byte[][] chunks = [new byte[FirstChunkBytes]];
    private int last;
    private int used = UnitBytes;
    private ReadOnlyMemory<byte>[] kept = [];
    private int keptCount;

    /// <summary>All records together, with what they leave unused at the ends of arrays.</summary>
    public long Bytes { get; private set; }

    /// <returns>The address of a new record, whose content is undefined.</returns>
    public uint Allocate(int bytes)
    {
        bytes = (bytes + UnitBytes - 1) & -UnitBytes;
        if (bytes > chunks[last].Length - used)
        {
            Bytes += chunks[last].Length - used;
            var length = Math.Max(bytes, Math.Min(ChunkBytesMax, Math.Max(2 * chunks[last].Length, 16 * bytes)));
            Append(ref chunks, last + 1, GC.AllocateUninitializedArray<byte>(length));
            (last, used) = (last + 1, 0);
        }

        var address = checked((uint)(((long)last << OffsetBits) + (used / UnitBytes)));
        used += bytes;
        Bytes += bytes;
        return address;
    }

    /// <returns>The record, followed by the rest of its array.</returns>
    public Span<byte> At(uint address) => Volatile.Read(ref chunks)[address >> OffsetBits]
        .AsSpan((int)(address & ((1 << OffsetBits) - 1)) * UnitBytes);

    /// <inheritdoc cref="At"/>
    public ReadOnlyMemory<byte> MemoryAt(uint address) => Volatile.Read(ref chunks)[address >> OffsetBits]
        .AsMemory((int)(address & ((1 << OffsetBits) - 1)) * UnitBytes);

    /// <param name="offset">Within the record; a multiple of the number's size.</param>
    public ref T Field<T>(uint address, int offset)
        where T : unmanaged => ref MemoryMarshal.AsRef<T>(At(address)[offset..]);

    /// <summary>Holds on to a value that is too large to be worth copying.</summary>
    /// <returns>Its number for <see cref="Kept"/>.</returns>
    public int Keep(ReadOnlyMemory<byte> value)
    {
        // A slice would keep all of its array alive, and Bytes would count only the slice.
        var isSlice = MemoryMarshal.TryGetArray(value, out var segment) && segment.Array!.Length > 2L * segment.Count;
        Append(ref kept, keptCount, isSlice ? value.ToArray() : value);
        Bytes += value.Length;
        return keptCount++;
    }

    public ReadOnlyMemory<byte> Kept(int number) => Volatile.Read(ref kept)[number];

    private static void Append<T>(ref T[] items, int count, T item)
    {
        var wider = items;
        if (count == items.Length)
        {
            Array.Resize(ref wider, Math.Max(4, 2 * count));
        }

        wider[count] = item;
        Volatile.Write(ref items, wider);
    }
}
