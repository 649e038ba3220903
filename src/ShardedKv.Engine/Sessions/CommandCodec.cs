using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;
using ShardedKv.Engine.Formats;

namespace ShardedKv.Engine.Sessions;

/// <summary>Encodes and decodes a command as a GroupCommandMessage of log.proto, which is its exact form in a log
/// entry.</summary>
internal static class CommandCodec
{
    internal const int Format = 1;
    internal const int KvField = 2;
    internal const int RequestField = 5;
    internal const int DigestField = 6;
    internal const int NameField = 7;
    internal const int TokenCheckField = 8;
    internal const int AfterField = 9;
    internal const int WriterField = 10;

    /// <summary>Whether the bytes have a step of a transaction. This is far cheaper than decoding them.</summary>
    public static bool HasStep(ReadOnlyMemory<byte> command)
    {
        try
        {
            var reader = new WireReader(Field(Field(command, KvField), RequestField));
            return reader.TrySeek(1, out var type) && reader.ReadNumber(type) == (long)RequestTypes.Transaction.Kind;
        }
        catch (CoreFormatException)
        {
            return false;
        }

        static ReadOnlyMemory<byte> Field(ReadOnlyMemory<byte> message, int field)
        {
            var reader = new WireReader(message);
            return reader.TrySeek(field, out var type) ? reader.ReadBytes(type) : default;
        }
    }

    public static byte[] Encode(Command command)
    {
        var stamp = command.Stamp;
        var request = RequestCodec.SizeOf(command.Request);
        var inner = WireWriter.SizeOfMessage(16)
            + WireWriter.SizeOfNumber(stamp.OpenedAt.UnixMilliseconds)
            + WireWriter.SizeOfNumber(stamp.Sequence)
            + WireWriter.SizeOfNumber(stamp.LowWater)
            + WireWriter.SizeOfMessage(request)
            + (stamp.Digest is null ? 0 : WireWriter.SizeOfMessage(16))
            + (stamp.Name is null ? 0 : WireWriter.SizeOfMessage(16))
            + WireWriter.SizeOfNumber((long)command.TokenCheck)
            + WireWriter.SizeOfNumber(command.After)
            + (command.Writer is null ? 0 : WireWriter.SizeOfMessage(16));

        var level = CommandLevel.Of(command);
        var bytes = GC.AllocateUninitializedArray<byte>(
            WireWriter.SizeOfNumber(Format) + WireWriter.SizeOfMessage(inner) + CommandLevel.SizeOf(level));
        var writer = new WireWriter(bytes);
        writer.Number(1, Format);
        writer.Message(KvField, inner);
        writer.Id(1, stamp.Session.Value);
        writer.Number(2, stamp.OpenedAt.UnixMilliseconds);
        writer.Number(3, stamp.Sequence);
        writer.Number(4, stamp.LowWater);
        writer.Message(RequestField, request);
        RequestCodec.Write(ref writer, command.Request);
        if (stamp.Digest is { } digest)
        {
            writer.Id(DigestField, digest.Value);
        }

        if (stamp.Name is { } name)
        {
            writer.Id(NameField, name.Value);
        }

        writer.Number(TokenCheckField, (long)command.TokenCheck);
        writer.Number(AfterField, command.After);
        if (command.Writer is { } member)
        {
            writer.Id(WriterField, member);
        }

        CommandLevel.Write(ref writer, level);
        return bytes;
    }

    /// <summary>The key and value of the result are slices of <paramref name="bytes"/>.</summary>
    /// <exception cref="CoreFormatException">The bytes are not a client's command.</exception>
    public static Command Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new WireReader(bytes);
        while (reader.TryReadTag(out var field, out var type))
        {
            switch (field)
            {
                case 1:
                    reader.ReadFormat(type);
                    break;
                case KvField:
                    return CommandView.Of(reader.ReadBytes(type)).ToCommand();
                default:
                    reader.Skip(type);
                    break;
            }
        }

        throw new CoreFormatException("the bytes are not a client command");
    }
}
