using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Wire;

/// <summary>Reads a protobuf message once, and then gives its fields by their numbers, without copying bytes.</summary>
/// <remarks>It follows protobuf's rules: an absent field is zero or empty, the last occurrence of a field counts, and
/// fields that nobody asks for are ignored. Every method throws a <see cref="CoreFormatException"/> if the message is
/// malformed, or if a field has another wire type than the one that is asked for. A message with repeated
/// fields, or one whose order matters, is read in one pass with a <see cref="WireReader"/> instead.</remarks>
internal ref struct WireFields
{
    /// <summary>Only fields with lower numbers can be asked for.</summary>
    public const int FieldsMax = 20;

    private readonly ReadOnlyMemory<byte> _message;

    // Each has one bit for every field that has occurred with another wire type.
    private readonly uint _notNumbers;
    private readonly uint _notBytes;

    // A number is kept as it is. Bytes are kept as their start in the upper half, and their length in the lower one.
    private Values _values;

    public WireFields(ReadOnlyMemory<byte> message)
    {
        var (notNumbers, notBytes) = (0u, 0u);
        var reader = new WireReader(message);
        while (reader.TryReadTag(out var field, out var type))
        {
            if ((uint)field >= FieldsMax)
            {
                reader.Skip(type);
            }
            else if (type == WireType.Varint)
            {
                _values[field] = (long)reader.ReadVarint();
                notBytes |= 1u << field;
            }
            else if (type == WireType.Bytes)
            {
                var length = reader.SkipBytes();
                _values[field] = ((long)(reader.Position - length) << 32) | (uint)length;
                notNumbers |= 1u << field;
            }
            else
            {
                reader.Skip(type);
                (notNumbers, notBytes) = (notNumbers | (1u << field), notBytes | (1u << field));
            }
        }

        (_notNumbers, _notBytes) = (notNumbers, notBytes);
        _message = message;
    }

    public readonly bool Has(int field) => ((_notNumbers | _notBytes) & (1u << field)) != 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly long Number(int field) =>
        (_notNumbers & (1u << field)) == 0 ? _values[field] : throw WrongType(field, "a varint");

    public readonly bool Flag(int field) => Number(field) != 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly ReadOnlyMemory<byte> Bytes(int field) => (_notBytes & (1u << field)) != 0
        ? throw WrongType(field, "bytes")
        : _values[field] == 0 ? default : _message.Slice((int)(_values[field] >> 32), (int)_values[field]);

    /// <returns>Null if the field is absent.</returns>
    public readonly ReadOnlyMemory<byte>? BytesOrNull(int field) =>
        Has(field) ? Bytes(field) : default(ReadOnlyMemory<byte>?);

    /// <returns>Null if the field is absent.</returns>
    public readonly Guid? Id(int field) => Has(field) ? WireReader.IdOf(Bytes(field).Span) : null;

    /// <summary>Reads field 1 as the number of the message's format, and refuses one that is too new.</summary>
    /// <returns>Zero if the message has none.</returns>
    public readonly long Format(long newest = 1) => Has(1) ? WireReader.CheckedFormat(Number(1), newest) : 0;

    private static CoreFormatException WrongType(int field, string expected) =>
        new($"expected {expected} in field {field}, but found another wire type");

    [InlineArray(FieldsMax)]
    private struct Values
    {
        private long _first;
    }
}
