namespace ShardedKv.Core.Wire;

/// <summary>A kind of row that <see cref="PackedRows"/> can hold. Its message has the key in field 1.</summary>
internal interface IPackedRow<TSelf>
    where TSelf : struct, IPackedRow<TSelf>
{
    static abstract int ValueField { get; }

    /// <summary>The field of <see cref="RowPlace.Number"/>.</summary>
    static abstract int NumberField { get; }

    /// <summary>The field of <see cref="RowPlace.Expiry"/>, which is the last one. 0 if there is none.</summary>
    static abstract int ExpiryField { get; }

    /// <summary>The length of the row's message.</summary>
    int Size { get; }

    /// <exception cref="Core.Wire.CoreFormatException">The row that was read is not a valid one.</exception>
    static abstract void Check(in RowPlace row);

    static abstract TSelf Unpack(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, in RowPlace row);

    void AddTo(RowPacker<TSelf> packer);
}

/// <summary>Where the message of one row and its parts lie in the bytes of its <see cref="PackedRows"/>.</summary>
internal struct RowPlace
{
    public int At;
    public int Length;
    public int KeyAt;
    public int KeyLength;
    public int ValueAt;
    public int ValueLength;

    /// <summary>The revision of a backup's row, or the deletion flag of a moving one.</summary>
    public long Number;

    /// <summary>The time to live in milliseconds, or 0.</summary>
    public long Expiry;
}
