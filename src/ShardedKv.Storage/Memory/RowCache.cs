using System.Numerics;
using System.Runtime.InteropServices;

namespace ShardedKv.Storage.Memory;

/// <summary>Durable rows that were read lately, in native memory. All stores of a node share it. Thread-safe.</summary>
/// <remarks>
/// <para>RocksDB needs about 10 µs to find a row in its own cache, because it searches every level. This takes one
/// probe. <see cref="Stores.ViewCache"/> decides for which views a row is valid.</para>
/// <para>Rows are appended to a ring, which overwrites the oldest. Readers take no lock: they copy a row, and then
/// check that the ring has not reached it meanwhile.</para>
/// </remarks>
/// <param name="grown">Called without a lock when <see cref="Bytes"/> has grown noticeably.</param>
internal sealed unsafe class RowCache(long bytesMax, Action? grown = null)
{
    /// <summary>With longer rows, the search is a small part of a read's time.</summary>
    public const int RowBytesMax = 16 * 1024;

    private const int BytesPerSlot = 256;

    /// <summary>A key can be in any slot of its bucket, which is one line of the processor's cache.</summary>
    private const int SlotsPerBucket = 8;

    /// <summary>A slot has a part of the key's hash in its upper bits, and the entry's position in these.</summary>
    private const int PositionBits = 48;

    private const long PositionMask = (1L << PositionBits) - 1;
    private const int Unit = sizeof(long);
    private const int GrowthSteps = 16;

    private readonly Lock gate = new();
    private readonly long units = bytesMax / Unit;
    private readonly long slotCount =
        1L << BitOperations.Log2((ulong)Math.Max(bytesMax / BytesPerSlot, SlotsPerBucket));

    // Both are allocated with the first row, so that a node without such reads pays nothing.
    private long* slots;
    private long* ring;

    /// <summary>The position of the next entry, in units. It only grows, and no entry has the position 0.</summary>
    private long head = 1;

    ~RowCache()
    {
        NativeMemory.Free(slots);
        NativeMemory.Free(ring);
    }

    /// <summary>The part of the ring that has been used.</summary>
    public long Bytes => Math.Min(Volatile.Read(ref head) - 1, units) * Unit;

    /// <param name="owner">Tells the rows of one store from those of others.</param>
    /// <param name="hash"><see cref="KeyHash.Of"/> of the key.</param>
    /// <returns>Null if the row is not here.</returns>
    public CachedRow? Find(long owner, ReadOnlySpan<byte> key, int hash)
    {
        CachedRow? found = null;
        if (SlotOf(owner, key, hash, out var position) is not null)
        {
            var entry = EntryAt(position);
            var (since, length) = (entry->Since, Math.Clamp(entry->RowBytes, 0, RowBytesMax - key.Length));
            var row = new ReadOnlySpan<byte>((byte*)(entry + 1) + key.Length, length).ToArray();
            Volatile.ReadBarrier();
            var age = Volatile.Read(ref head) - position;
            found = age <= units ? new(row, since, IsOld: age > units / 8 * 7) : null;
        }

        GC.KeepAlive(this);
        return found;
    }

    /// <summary>Keeps a row in place of the key's earlier one, unless <paramref name="view"/> is outdated.</summary>
    /// <remarks>The lock orders this with <see cref="Outdate"/>.</remarks>
    public void Add(CachedView view, ReadOnlySpan<byte> key, int hash, ReadOnlySpan<byte> row)
    {
        if (key.Length + row.Length > RowBytesMax)
        {
            return;
        }

        var step = Bytes * GrowthSteps / bytesMax;
        lock (gate)
        {
            if (!view.IsOutdated)
            {
                Append(view, key, hash, row);
            }
        }

        if (Bytes * GrowthSteps / bytesMax != step)
        {
            grown?.Invoke();
        }
    }

    /// <summary>When this returns, no more rows are added for the view.</summary>
    public void Outdate(CachedView view)
    {
        lock (gate)
        {
            view.IsOutdated = true;
        }
    }

    /// <summary>Looks only at the slots, and takes no lock. False is certain.</summary>
    public bool MayHave(int hash)
    {
        var mayHave = false;
        for (var place = 0; place < SlotsPerBucket && Volatile.Read(ref head) > 1; place++)
        {
            mayHave |= (BucketOf(hash)[place] & ~PositionMask) == TagOf(hash);
        }

        GC.KeepAlive(this);
        return mayHave;
    }

    /// <returns>Whether the row was here.</returns>
    public bool Remove(long owner, ReadOnlySpan<byte> key, int hash)
    {
        lock (gate)
        {
            var slot = SlotOf(owner, key, hash, out _);
            if (slot is not null)
            {
                Volatile.Write(ref *slot, 0);
            }

            return slot is not null;
        }
    }

    private static long TagOf(int hash) => (long)(hash >>> 16) << PositionBits;

    private long* BucketOf(int hash) => slots + (((long)(uint)hash * SlotsPerBucket) & (slotCount - 1));

    private Entry* EntryAt(long position) => (Entry*)(ring + (position % units));

    /// <summary>How far the ring has gone on since the slot's entry was written. An empty slot is the oldest.</summary>
    private static long AgeOf(long slot, long now) => slot == 0 ? long.MaxValue : (now - slot) & PositionMask;

    /// <summary>Without the lock, the entry may be overwritten while it is compared.</summary>
    /// <returns>Null if the key has no slot.</returns>
    private long* SlotOf(long owner, ReadOnlySpan<byte> key, int hash, out long position)
    {
        position = 0;
        if (Volatile.Read(ref head) == 1)
        {
            return null;
        }

        var bucket = BucketOf(hash);
        for (var slot = bucket; slot < bucket + SlotsPerBucket; slot++)
        {
            var content = Volatile.Read(ref *slot);
            if ((content & ~PositionMask) == TagOf(hash) && Volatile.Read(ref head) is var now
                && AgeOf(content, now) is var age && age <= units)
            {
                var entry = EntryAt(position = now - age);
                if (entry->Owner == owner && entry->KeyBytes == key.Length && key.Length <= RowBytesMax
                    && key.SequenceEqual(new ReadOnlySpan<byte>(entry + 1, key.Length)))
                {
                    return slot;
                }
            }
        }

        return null;
    }

    private void Append(CachedView view, ReadOnlySpan<byte> key, int hash, ReadOnlySpan<byte> row)
    {
        // An entry that begins near the ring's end reaches into the room behind it.
        slots = slots is null ? (long*)NativeMemory.AllocZeroed((nuint)slotCount, Unit) : slots;
        ring = ring is null ? (long*)NativeMemory.Alloc((nuint)(bytesMax + sizeof(Entry) + RowBytesMax)) : ring;
        var slot = SlotOf(view.Owner, key, hash, out _);
        if (slot is null)
        {
            var bucket = slot = BucketOf(hash);
            for (var other = bucket + 1; other < bucket + SlotsPerBucket; other++)
            {
                slot = AgeOf(*other, head) > AgeOf(*slot, head) ? other : slot;
            }
        }

        // Readers must learn that the old entries are gone before their bytes change.
        var position = head;
        Interlocked.Add(ref head, (sizeof(Entry) + key.Length + row.Length + Unit - 1) / Unit);
        var entry = EntryAt(position);
        *entry = new Entry(view.Owner, view.Number, key.Length, row.Length);
        key.CopyTo(new Span<byte>(entry + 1, key.Length));
        row.CopyTo(new Span<byte>((byte*)(entry + 1) + key.Length, row.Length));
        Volatile.Write(ref *slot, TagOf(hash) | (position & PositionMask));
    }

    /// <summary>The key and the row follow it.</summary>
    private readonly record struct Entry(long Owner, long Since, int KeyBytes, int RowBytes);
}

/// <param name="Since">The number of the view from which it was read.</param>
/// <param name="IsOld">It will soon be overwritten, unless it is added again.</param>
internal readonly record struct CachedRow(byte[] Row, long Since, bool IsOld);

/// <summary>Names one durable state of one store in the caches.</summary>
/// <param name="number">Later states of the store have higher ones.</param>
internal sealed class CachedView(long owner, long number)
{
    public long Owner => owner;

    public long Number => number;

    /// <summary>A flush has made a later state, so what is read from this one must not be cached any more.</summary>
    public bool IsOutdated { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}
