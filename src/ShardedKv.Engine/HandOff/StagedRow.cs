using System.Runtime.CompilerServices;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.HandOff;

/// <summary>One stored row of a shard, as it is sent to another group.</summary>
/// <param name="Key">The stored key without the prefix that names the shard and generation. It begins with the byte for
/// the row's kind.</param>
/// <param name="Value">The stored value, or null if the source has no such row.</param>
internal readonly record struct StagedRow(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Value) : IPackedRow<StagedRow>
{
    // The fields of StagedRowMessage in handoff.proto. The number is the deletion flag.
    static int IPackedRow<StagedRow>.ValueField => 2;

    static int IPackedRow<StagedRow>.NumberField => 3;

    static int IPackedRow<StagedRow>.ExpiryField => 0;

    int IPackedRow<StagedRow>.Size => WireWriter.SizeOfBytes(Key.Length)
        + (Value is { } value ? WireWriter.SizeOfBytes(value.Length) : WireWriter.SizeOfNumber(1));

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static void IPackedRow<StagedRow>.Check(in RowPlace row)
    {
        // A stored row begins with its format and is never empty.
        if (row.KeyLength == 0 || (row.ValueLength == 0) != (row.Number != 0))
        {
            throw Invalid(row);
        }

        static CoreFormatException Invalid(RowPlace row) =>
            new($"a hand-off row is invalid: key of {row.KeyLength} bytes, value of {row.ValueLength} bytes");
    }

    static StagedRow IPackedRow<StagedRow>.Unpack(
        ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> value, in RowPlace row) =>
        new(key, row.Number != 0 ? (ReadOnlyMemory<byte>?)null : value);

    void IPackedRow<StagedRow>.AddTo(RowPacker<StagedRow> packer) =>
        packer.TryAdd(Key.Span, Value.GetValueOrDefault().Span, number: Value is null ? 1 : 0);
}
