using System.Buffers;
using System.Runtime.InteropServices;

namespace ShardedKv.Engine.Collections;

/// <summary>A set of IDs in rented arrays, so that a lookup with many matches leaves no large garbage.</summary>
internal sealed class IdSet : IDisposable
{
    private const int FirstSlots = 256;

    /// <summary>For each ID, its length and its bytes.</summary>
    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(8 * FirstSlots);

    /// <summary>Each has an ID's hash in its upper half and its offset plus one in the lower, or is 0.</summary>
    private long[] _slots = RentSlots(FirstSlots);

    private int _mask = FirstSlots - 1;
    private int _used;

    public int Count { get; private set; }

    /// <summary>The memory that it needs.</summary>
    public int Bytes => _used + ((_mask + 1) * sizeof(long));

    public bool Contains(ReadOnlySpan<byte> id) => _slots[SlotOf(id, HashOf(id))] != 0;

    /// <returns>False if it was there already.</returns>
    public bool Add(ReadOnlySpan<byte> id)
    {
        var hash = HashOf(id);
        var slot = SlotOf(id, hash);
        if (_slots[slot] != 0)
        {
            return false;
        }

        if (_used + sizeof(ushort) + id.Length > _bytes.Length)
        {
            var wider = ArrayPool<byte>.Shared.Rent((2 * _bytes.Length) + id.Length);
            _bytes.AsSpan(0, _used).CopyTo(wider);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = wider;
        }

        MemoryMarshal.Write(_bytes.AsSpan(_used), (ushort)id.Length);
        id.CopyTo(_bytes.AsSpan(_used + sizeof(ushort)));
        _slots[slot] = ((long)hash << 32) | (uint)(_used + 1);
        _used += sizeof(ushort) + id.Length;
        if (++Count * 2 > _mask)
        {
            Widen();
        }

        return true;
    }

    /// <summary>The IDs in the order in which they were added. They are valid until the set changes.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> All()
    {
        for (var at = 0; at < _used; at += sizeof(ushort) + IdAt(at).Length)
        {
            yield return IdAt(at);
        }
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        ArrayPool<long>.Shared.Return(_slots);
        (_bytes, _slots) = ([], []);
    }

    private static long[] RentSlots(int count)
    {
        var slots = ArrayPool<long>.Shared.Rent(count);
        Array.Clear(slots, 0, count);
        return slots;
    }

    /// <summary>It is seeded, because clients choose the IDs. No result depends on it.</summary>
    private static int HashOf(ReadOnlySpan<byte> id)
    {
        var hash = default(HashCode);
        hash.AddBytes(id);
        return hash.ToHashCode();
    }

    private ReadOnlyMemory<byte> IdAt(int at) =>
        _bytes.AsMemory(at + sizeof(ushort), MemoryMarshal.Read<ushort>(_bytes.AsSpan(at)));

    /// <returns>The ID's slot, or the free one where it belongs.</returns>
    private int SlotOf(ReadOnlySpan<byte> id, int hash)
    {
        var place = hash & _mask;
        while (_slots[place] is not 0 and var slot
            && ((int)(slot >> 32) != hash || !id.SequenceEqual(IdAt((int)slot - 1).Span)))
        {
            place = (place + 1) & _mask;
        }

        return place;
    }

    private void Widen()
    {
        var (old, count) = (_slots, _mask + 1);
        (_slots, _mask) = (RentSlots(4 * count), (4 * count) - 1);
        foreach (var slot in old.AsSpan(0, count))
        {
            var place = (int)(slot >> 32) & _mask;
            while (slot != 0 && _slots[place] != 0)
            {
                place = (place + 1) & _mask;
            }

            _slots[place] |= slot;
        }

        ArrayPool<long>.Shared.Return(old);
    }
}
