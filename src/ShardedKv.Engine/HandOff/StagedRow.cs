using System.Runtime.CompilerServices;
using ShardedKv.Core.Formats;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.HandOff;

/// <summary>One stored row of a shard, as it is sent to another group.</summary>
/// <param name="Key">The stored key without the prefix that names the shard and generation. It begins with the byte for
/// the row's kind.</param>
/// <param name="Value">The stored value, or null if the source has no such row.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StagedRow(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Value)
{
    /// <summary>The number of bytes that the row adds to a command or an answer.</summary>
    internal int SizeInList => WireWriter.SizeOfMessage(Size);

    /// <summary>The row's size as a StagedRowMessage (handoff.proto), without the tag and length before it.</summary>
    internal int Size => WireWriter.SizeOfBytes(Key.Length)
        + (Value is { } value ? WireWriter.SizeOfBytes(value.Length) : WireWriter.SizeOfNumber(1));

    internal void Write(ref WireWriter writer)
    {
        writer.Bytes(1, Key.Span);
        if (Value is { } value)
        {
            writer.Bytes(2, value.Span);
        }
        else
        {
            writer.Number(3, 1);
        }
    }

    /// <summary>Key and value are slices of <paramref name="bytes"/>.</summary>
    /// <exception cref="CoreFormatException">The row has no key, or does not have exactly one of a value and the
    /// deletion flag.</exception>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static StagedRow Read(ReadOnlyMemory<byte> bytes)
    {
        // A move reads millions of rows, for which WireFields would take three times as long.
        var reader = new WireReader(bytes);
        ReadOnlyMemory<byte> key = default, value = default;
        var deleted = 0L;
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    key = reader.ReadBytes(type);
                    break;
                case 2:
                    value = reader.ReadBytes(type);
                    break;
                case 3:
                    deleted = reader.ReadNumber(type);
                    break;
                default:
                    reader.Skip(type);
                    break;
            }
        }

        // A stored row begins with its format and is never empty.
        return !key.IsEmpty && value.IsEmpty == (deleted != 0)
            ? new StagedRow(key, deleted != 0 ? (ReadOnlyMemory<byte>?)null : value)
            : throw new CoreFormatException(
                $"a hand-off row is invalid: key of {key.Length} bytes, value of {value.Length} bytes");
    }
}
