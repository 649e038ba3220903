using System.Buffers;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ShardedKv.Core.Wire;

/// <summary>The rows of a restore or of a moving shard, which stay in the bytes of their message. It is immutable.
/// </summary>
/// <remarks>
/// <para>Millions of rows pass through every replica, and wait there for a flush. They have no objects or references of
/// their own, so the garbage collector has nothing to trace, and they are passed on without being encoded again.</para>
/// <para>Loops over such rows are compiled with full optimization at once, here and elsewhere. The runtime would
/// otherwise count their branches and calls until its compiler catches up, which takes most of a restore on a busy
/// node.</para>
/// </remarks>
internal sealed class PackedRows
{
    public static readonly PackedRows None = new([], []);

    private const int PlacesAtFirst = 256;

    private readonly byte[] bytes;
    private readonly RowPlace[] places;

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public PackedRows(byte[] bytes, RowPlace[] places)
    {
        (this.bytes, this.places) = (bytes, places);
        foreach (ref readonly var row in places.AsSpan())
        {
            Size += WireWriter.SizeOfMessage(row.Length);
            PayloadBytes += row.KeyLength + row.ValueLength;
            KeyBytesMax = Math.Max(KeyBytesMax, row.KeyLength);
            ValueBytesMax = Math.Max(ValueBytesMax, row.ValueLength);
            ExpiringCount += row.Expiry == 0 ? 0 : 1;
        }
    }

    public int Count => places.Length;

    public bool IsEmpty => places.Length == 0;

    /// <summary>The number of bytes that <see cref="Write"/> writes.</summary>
    public int Size { get; }

    /// <summary>The length of all keys and values.</summary>
    public int PayloadBytes { get; }

    public int KeyBytesMax { get; }

    public int ValueBytesMax { get; }

    /// <summary>The number of rows that have a <see cref="RowPlace.Expiry"/>.</summary>
    public int ExpiringCount { get; }

    public ReadOnlySpan<byte> LastKey => KeyAt(Count - 1);

    public ref readonly RowPlace this[int place] => ref places[place];

    /// <summary>Finds the rows in one repeated field of a message, without copying them.</summary>
    /// <param name="otherFields">Gets the rest of the message. Null ignores it.</param>
    /// <exception cref="Core.Wire.CoreFormatException">The message is damaged, or a row is invalid.</exception>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static PackedRows Read<TRow>(ReadOnlyMemory<byte> message, int rowsField, IBufferWriter<byte>? otherFields)
        where TRow : struct, IPackedRow<TRow>
    {
        var whole = MemoryMarshal.TryGetArray(message, out var segment) ? segment : message.ToArray();
        var (found, count) = (ArrayPool<RowPlace>.Shared.Rent(PlacesAtFirst), 0);
        var reader = new WireReader(message);
        for (var start = 0; reader.TryReadTag(out var field, out var type); start = reader.Position)
        {
            if (field != rowsField)
            {
                reader.Skip(type);
                otherFields?.Write(message.Span[start..reader.Position]);
                continue;
            }

            if (count == found.Length)
            {
                found = Grown(found);
            }

            var row = reader.ReadBytes(type);
            Read<TRow>(row, whole.Offset + reader.Position - row.Length, out found[count]);
            TRow.Check(found[count++]);
        }

        var rows = count == 0 ? None : new PackedRows(whole.Array!, found[..count]);
        ArrayPool<RowPlace>.Shared.Return(found);
        return rows;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> KeyAt(int place) => new(bytes, places[place].KeyAt, places[place].KeyLength);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> ValueAt(int place) => ValueMemoryAt(place).Span;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlyMemory<byte> ValueMemoryAt(int place) =>
        new(bytes, places[place].ValueAt, places[place].ValueLength);

    public PackedRows Slice(int first, int count) => count == Count ? this : new(bytes, places[first..(first + count)]);

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public bool KeysAscend()
    {
        for (var place = 1; place < Count; place++)
        {
            if (KeyAt(place - 1).SequenceCompareTo(KeyAt(place)) >= 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Writes the rows as a repeated field.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Write(ref WireWriter writer, int rowsField)
    {
        foreach (ref readonly var row in places.AsSpan())
        {
            writer.Message(rowsField, row.Length);
            writer.Raw(bytes.AsSpan(row.At, row.Length));
        }
    }

    /// <summary>Returns the rows with keys and values that are slices of the packed bytes.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public ImmutableArray<TRow> Unpack<TRow>()
        where TRow : struct, IPackedRow<TRow>
    {
        var rows = new TRow[Count];
        for (var place = 0; place < rows.Length; place++)
        {
            ref readonly var row = ref places[place];
            rows[place] = TRow.Unpack(bytes.AsMemory(row.KeyAt, row.KeyLength), ValueMemoryAt(place), row);
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(rows);
    }

    /// <summary>Exchanges a rented array for a larger one with the same content.</summary>
    private static RowPlace[] Grown(RowPlace[] rented)
    {
        var larger = ArrayPool<RowPlace>.Shared.Rent(4 * rented.Length);
        rented.CopyTo(larger, 0);
        ArrayPool<RowPlace>.Shared.Return(rented);
        return larger;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Read<TRow>(ReadOnlyMemory<byte> message, int at, out RowPlace row)
        where TRow : struct, IPackedRow<TRow>
    {
        row = new RowPlace { At = at, Length = message.Length };
        var reader = new WireReader(message);
        while (reader.TryReadTag(out var field, out var type))
        {
            if (field == 1)
            {
                row.KeyLength = reader.ReadBytes(type).Length;
                row.KeyAt = at + reader.Position - row.KeyLength;
            }
            else if (field == TRow.ValueField)
            {
                row.ValueLength = reader.ReadBytes(type).Length;
                row.ValueAt = at + reader.Position - row.ValueLength;
            }
            else if (field == TRow.NumberField)
            {
                row.Number = reader.ReadNumber(type);
            }
            else if (field == TRow.ExpiryField)
            {
                row.Expiry = reader.ReadNumber(type);
            }
            else
            {
                reader.Skip(type);
            }
        }
    }
}
