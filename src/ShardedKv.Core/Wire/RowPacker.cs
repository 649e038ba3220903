using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Wire;

/// <summary>Copies rows into new <see cref="PackedRows"/>. It does not check them.</summary>
/// <param name="bytesExpected">The most that several rows will take. That much room is taken once they have outgrown a
/// small buffer.</param>
internal sealed class RowPacker<TRow>(int bytesExpected)
    where TRow : struct, IPackedRow<TRow>
{
    private const int SmallBytes = 16 * 1024;

    private byte[] bytes = [];
    private RowPlace[] places = [];
    private int written;

    public int Count { get; private set; }

    /// <inheritdoc cref="PackedRows.Size"/>
    public int Size { get; private set; }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static PackedRows Pack(ReadOnlySpan<TRow> rows)
    {
        var bytes = 0;
        foreach (ref readonly var row in rows)
        {
            bytes += row.Size;
        }

        var packer = new RowPacker<TRow>(bytes) { places = new RowPlace[rows.Length] };
        foreach (ref readonly var row in rows)
        {
            row.AddTo(packer);
        }

        return packer.Finish();
    }

    /// <param name="sizeMax">The limit for <see cref="Size"/>, which the first row may exceed.</param>
    /// <returns>False if the row does not fit.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public bool TryAdd(
        ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long number, long expiry = 0, int sizeMax = int.MaxValue)
    {
        var length = WireWriter.SizeOfBytes(key.Length) + WireWriter.SizeOfBytes(value.Length)
            + WireWriter.SizeOfNumber(number) + WireWriter.SizeOfNumber(expiry);
        var size = Size + WireWriter.SizeOfMessage(length);
        if (Count > 0 && size > sizeMax)
        {
            return false;
        }

        if (written + length > bytes.Length)
        {
            Grow(written + length);
        }

        if (Count == places.Length)
        {
            Array.Resize(ref places, 4 * (Count + 1));
        }

        var writer = new WireWriter(bytes.AsSpan(written, length));
        writer.Bytes(1, key);
        var keyEnd = written + writer.Written;
        writer.Number(TRow.NumberField, TRow.NumberField < TRow.ValueField ? number : 0);
        writer.Bytes(TRow.ValueField, value);
        var valueEnd = written + writer.Written;
        writer.Number(TRow.NumberField, TRow.NumberField > TRow.ValueField ? number : 0);
        writer.Number(TRow.ExpiryField, expiry);
        places[Count++] = new RowPlace
        {
            At = written,
            Length = length,
            KeyAt = keyEnd - key.Length,
            KeyLength = key.Length,
            ValueAt = valueEnd - value.Length,
            ValueLength = value.Length,
            Number = number,
            Expiry = expiry,
        };
        (written, Size) = (written + length, size);
        return true;
    }

    /// <summary>Returns the rows. No more may be added.</summary>
    public PackedRows Finish() => new(bytes, Count == places.Length ? places : places[..Count]);

    private void Grow(int needed)
    {
        var room = needed <= SmallBytes ? Math.Min(4 * needed, SmallBytes) : bytesExpected;
        var larger = GC.AllocateUninitializedArray<byte>(Math.Max(needed, Math.Min(room, bytesExpected)));
        bytes.AsSpan(0, written).CopyTo(larger);
        bytes = larger;
    }
}
