using System.Numerics;
using System.Runtime.InteropServices;

namespace ShardedKv.Storage.Memory;

/// <summary>Small durable rows that gets have read repeatedly. All stores of a node share it. Thread-safe.</summary>
/// <remarks>A row is kept under the number of the view that it was read from. A view never changes, so nothing has to
/// be invalidated: the rows of older views are no longer found, and make room in time. A lookup here needs no call
/// into native code, unlike one in RocksDB's block cache.</remarks>
internal sealed class RowCache
{
    /// <summary>With longer rows, the lookup is a small part of a get's time.</summary>
    public const int RowBytesMax = 2 * 1024;

    private const int BytesPerSlot = 256;
    private const int ArrayOverheadBytes = 24;
    private const int HashAt = 8;
    private const int KeyLengthAt = 12;
    private const int KeyAt = 16;

    private readonly long bytesMax;
    private readonly int slotCount;

    // Each entry is one array: the view's number, the key's hash, the key's length, the key and the row.
    private Slots? slots;
    private long bytes;
    private int hand;

    public RowCache(long bytesMax)
    {
        this.bytesMax = bytesMax;
        slotCount = 1 << BitOperations.Log2((ulong)Math.Clamp(bytesMax / BytesPerSlot, 2, 1 << 20));
    }

    /// <summary>The memory of the entries.</summary>
    public long Bytes => Volatile.Read(ref bytes);

    /// <param name="hash"><see cref="KeyHash.Of"/> of the key.</param>
    public bool TryGet(long view, ReadOnlySpan<byte> key, int hash, out ReadOnlyMemory<byte> row)
    {
        row = default;
        if (slots is not { Entries: var entries })
        {
            return false;
        }

        // A key can be in either of two neighboring slots.
        var place = hash & (slotCount - 1);
        var entry = Matching(Volatile.Read(ref entries[place]), view, key, hash)
            ?? Matching(Volatile.Read(ref entries[place ^ 1]), view, key, hash);
        row = entry is null ? default : entry.AsMemory(KeyAt + key.Length);
        return entry is not null;
    }

    /// <summary>Keeps a row that was not found here, if its key was also the last one to miss in its slot. Reads that
    /// are spread over many keys would otherwise only make work for the garbage collector.</summary>
    public void Offer(long view, ReadOnlySpan<byte> key, int hash, ReadOnlySpan<byte> row)
    {
        if (key.Length + row.Length > RowBytesMax)
        {
            return;
        }

        var (entries, missed) = slots ?? Interlocked.CompareExchange(ref slots, new(slotCount), null) ?? slots;
        var place = hash & (slotCount - 1);
        if (missed[place] != hash)
        {
            missed[place] = hash;
            return;
        }

        var entry = new byte[KeyAt + key.Length + row.Length];
        MemoryMarshal.Write(entry, in view);
        MemoryMarshal.Write(entry.AsSpan(HashAt), in hash);
        MemoryMarshal.Write(entry.AsSpan(KeyLengthAt), key.Length);
        key.CopyTo(entry.AsSpan(KeyAt));
        row.CopyTo(entry.AsSpan(KeyAt + key.Length));

        // The entry of the older view is less likely to be read again.
        Replace(ref entries[ViewOf(entries[place ^ 1]) < ViewOf(entries[place]) ? place ^ 1 : place], entry);
        for (var left = slotCount; left > 0 && Bytes > bytesMax; left--)
        {
            Replace(ref entries[Interlocked.Increment(ref hand) & (slotCount - 1)], null);
        }
    }

    private static byte[]? Matching(byte[]? entry, long view, ReadOnlySpan<byte> key, int hash) =>
        entry is not null && MemoryMarshal.Read<int>(entry.AsSpan(HashAt)) == hash && ViewOf(entry) == view
        && entry.AsSpan(KeyAt, MemoryMarshal.Read<int>(entry.AsSpan(KeyLengthAt))).SequenceEqual(key)
            ? entry
            : null;

    private static long ViewOf(byte[]? entry) => entry is null ? long.MinValue : MemoryMarshal.Read<long>(entry);

    private static int BytesOf(byte[]? entry) => entry is null ? 0 : ArrayOverheadBytes + entry.Length;

    private void Replace(ref byte[]? slot, byte[]? entry) =>
        Interlocked.Add(ref bytes, BytesOf(entry) - BytesOf(Interlocked.Exchange(ref slot, entry)));

    /// <summary>Created with the first offer, so that a node without such reads pays nothing.</summary>
    /// <param name="Missed">For each slot, the hash of the key that was offered last.</param>
    private sealed record Slots(byte[]?[] Entries, int[] Missed)
    {
        public Slots(int count)
            : this(new byte[]?[count], new int[count])
        {
        }
    }
}
