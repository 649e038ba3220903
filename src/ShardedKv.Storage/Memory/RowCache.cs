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
    private const int KeyLengthAt = 8;
    private const int KeyAt = 12;

    /// <summary>A key can be in any slot of its bucket. With two slots, 10,000 keys in a cache for 65,000 push each
    /// other out so often that the misses set the p99 of gets.</summary>
    private const int SlotsPerBucket = 8;

    private readonly long bytesMax;
    private readonly int slotCount;

    // Each entry is one array: the view's number, the key's length, the key and the row.
    private Slots? slots;
    private long bytes;
    private int hand;

    public RowCache(long bytesMax)
    {
        this.bytesMax = bytesMax;
        slotCount = 1 << BitOperations.Log2((ulong)Math.Clamp(bytesMax / BytesPerSlot, SlotsPerBucket, 1 << 20));
    }

    /// <summary>The memory of the entries.</summary>
    public long Bytes => Volatile.Read(ref bytes);

    /// <param name="hash"><see cref="KeyHash.Of"/> of the key.</param>
    public bool TryGet(long view, ReadOnlySpan<byte> key, int hash, out ReadOnlyMemory<byte> row)
    {
        row = default;
        if (slots is not var (entries, hashes, _))
        {
            return false;
        }

        var first = BucketOf(hash);
        for (var place = first; place < first + SlotsPerBucket; place++)
        {
            if (hashes[place] == hash && Volatile.Read(ref entries[place]) is { } entry && Matches(entry, view, key))
            {
                row = entry.AsMemory(KeyAt + key.Length);
                return true;
            }
        }

        return false;
    }

    /// <summary>Keeps a row that was not found here, if it was kept for another view, or its key was also the last
    /// one to miss in its slot. Reads that are spread over many keys would otherwise only make work for the garbage
    /// collector.</summary>
    public void Offer(long view, ReadOnlySpan<byte> key, int hash, ReadOnlySpan<byte> row)
    {
        if (key.Length + row.Length > RowBytesMax)
        {
            return;
        }

        var (entries, hashes, missed) = slots ?? Interlocked.CompareExchange(ref slots, new(slotCount), null) ?? slots;
        var (first, own) = (BucketOf(hash), hash & (slotCount - 1));
        var earlier = hashes.AsSpan(first, SlotsPerBucket).IndexOf(hash);
        if (earlier < 0 && missed[own] != hash)
        {
            missed[own] = hash;
            return;
        }

        var entry = new byte[KeyAt + key.Length + row.Length];
        MemoryMarshal.Write(entry, in view);
        MemoryMarshal.Write(entry.AsSpan(KeyLengthAt), key.Length);
        key.CopyTo(entry.AsSpan(KeyAt));
        row.CopyTo(entry.AsSpan(KeyAt + key.Length));

        var place = earlier < 0 ? Victim(entries, first, own) : first + earlier;
        hashes[place] = hash;
        Replace(ref entries[place], entry);
        for (var left = slotCount; left > 0 && Bytes > bytesMax; left--)
        {
            Replace(ref entries[Interlocked.Increment(ref hand) & (slotCount - 1)], null);
        }
    }

    private static bool Matches(byte[] entry, long view, ReadOnlySpan<byte> key) =>
        ViewOf(entry) == view
        && entry.AsSpan(KeyAt, MemoryMarshal.Read<int>(entry.AsSpan(KeyLengthAt))).SequenceEqual(key);

    /// <summary>An empty slot, or else the entry of the oldest view, which is the least likely to be read again.
    /// </summary>
    private static int Victim(byte[]?[] entries, int first, int own)
    {
        var victim = own;
        for (var place = first; place < first + SlotsPerBucket; place++)
        {
            victim = ViewOf(entries[place]) < ViewOf(entries[victim]) ? place : victim;
        }

        return victim;
    }

    private static long ViewOf(byte[]? entry) => entry is null ? long.MinValue : MemoryMarshal.Read<long>(entry);

    private static int BytesOf(byte[]? entry) => entry is null ? 0 : ArrayOverheadBytes + entry.Length;

    private int BucketOf(int hash) => hash & (slotCount - SlotsPerBucket);

    private void Replace(ref byte[]? slot, byte[]? entry) =>
        Interlocked.Add(ref bytes, BytesOf(entry) - BytesOf(Interlocked.Exchange(ref slot, entry)));

    /// <summary>Created with the first offer, so that a node without such reads pays nothing.</summary>
    /// <param name="Hashes">Of each entry's key. They only spare a lookup the other entries, so they may be out of
    /// date.</param>
    /// <param name="Missed">For each slot, the hash of the key that was offered last.</param>
    private sealed record Slots(byte[]?[] Entries, int[] Hashes, int[] Missed)
    {
        public Slots(int count)
            : this(new byte[]?[count], new int[count], new int[count])
        {
        }
    }
}
