using Google.Protobuf;
using Google.Protobuf.Reflection;
using ShardedKv.Core.Wire;

namespace ShardedKv.Engine.Formats;

/// <summary>Parses a generated message, and rejects the two kinds of damage that protobuf's parser hides.</summary>
/// <remarks>
/// That parser skips a field with the wrong wire type, and drops the upper bits of a number that is too large for its
/// field. Unknown fields are still skipped here, because a newer version may have added them.
/// </remarks>
internal static class StrictParser
{
    /// <exception cref="CoreFormatException">The bytes are not a valid message of this type.</exception>
    public static T Parse<T>(MessageParser<T> parser, ReadOnlyMemory<byte> bytes)
        where T : IMessage<T>
    {
        var message = Messages.Parse(parser.WithDiscardUnknownFields(true), bytes);

        // If the message encodes to the same bytes, the parser has dropped nothing. This usual case avoids the
        // descriptors, which protobuf builds by reflection on first use.
        if (!bytes.Span.SequenceEqual(message.ToByteArray()))
        {
            CheckFields(message.Descriptor, bytes);
        }

        return message;
    }

    private static void CheckFields(MessageDescriptor descriptor, ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var number, out var type))
        {
            if (descriptor.FindFieldByNumber(number) is { } field)
            {
                CheckField(field, type, ref reader);
            }
            else
            {
                reader.Skip(type);
            }
        }
    }

    private static void CheckField(FieldDescriptor field, WireType type, ref WireReader reader)
    {
        switch (field.FieldType, type)
        {
            case (FieldType.Message, WireType.Bytes):
                CheckFields(field.MessageType, reader.ReadBytes(type));
                break;
            case (FieldType.Int32 or FieldType.Enum, WireType.Varint):
                CheckRange(field, reader.ReadNumber(type), int.MinValue, int.MaxValue);
                break;
            case (FieldType.UInt32, WireType.Varint):
                CheckRange(field, reader.ReadNumber(type), uint.MinValue, uint.MaxValue);
                break;
            case (FieldType.Int64 or FieldType.UInt64 or FieldType.Bool, WireType.Varint):
            case (FieldType.Bytes or FieldType.String, WireType.Bytes):
            case (FieldType.Fixed64, WireType.Fixed64):
                reader.Skip(type);
                break;
            default:
                throw new CoreFormatException($"the field {NameOf(field)} has the unexpected wire type {type}");
        }
    }

    private static void CheckRange(FieldDescriptor field, long value, long min, long max)
    {
        if (value < min || value > max)
        {
            throw new CoreFormatException($"the value {value} does not fit in the field {NameOf(field)}");
        }
    }

    private static string NameOf(FieldDescriptor field) => $"{field.ContainingType.Name}.{field.Name}";
}
