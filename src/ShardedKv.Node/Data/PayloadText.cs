using System.Buffers.Binary;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using ShardedKv.Core.Wire;
using ShardedKv.Http.Json;
using ShardedKv.Persistence.Formats;
using static System.FormattableString;

namespace ShardedKv.Node.Data;

/// <summary>Makes what a serializer has written readable, without the application's classes.</summary>
internal static class PayloadText
{
    /// <summary>Messages that are nested deeper are shown as bytes.</summary>
    private const int DepthMax = 16;

    /// <param name="length">That of the whole payload, if <paramref name="payload"/> is only its beginning.</param>
    public static T Fill<T>(
        T document, ReadOnlyMemory<byte> payload, int bytesMax, PayloadType? type = null, int? length = null)
        where T : PayloadDocument
    {
        var isWhole = (length ?? payload.Length) == payload.Length;
        (document.Payload, document.Payload64) = BytesJson.Split(BeginningOf(payload, bytesMax, isWhole));
        document.PayloadBytes = length ?? payload.Length;
        document.Protobuf = isWhole ? ProtobufOf(payload, 4L * bytesMax) : null;
        document.SerializerId = type?.SerializerId;
        document.Manifest ??= type?.Manifest;
        return document;
    }

    /// <summary>An event or a snapshot that was copied from another plugin can have any number as its timestamp.
    /// </summary>
    public static DateTimeOffset TimeOf(long ticks) =>
        new(Math.Clamp(ticks, 0, DateTimeOffset.MaxValue.Ticks), TimeSpan.Zero);

    public static bool IsText(ReadOnlySpan<byte> bytes) =>
        Utf8.IsValid(bytes) && !bytes.ContainsAnyInRange((byte)0, (byte)8)
        && !bytes.ContainsAny((byte)0x0B, (byte)0x0C) && !bytes.ContainsAnyInRange((byte)0x0E, (byte)0x1F);

    /// <summary>Lists the fields by number. The wire format does not say what a length-delimited field holds, so it is
    /// shown as text if it can be, and otherwise as a message if it can be.</summary>
    /// <returns>Null if the bytes are text, or no protobuf message.</returns>
    public static string? ProtobufOf(ReadOnlyMemory<byte> payload, long charactersMax)
    {
        var text = new StringBuilder();
        if (!IsMessage(payload))
        {
            return null;
        }

        Append(text, payload, depth: 0, charactersMax);
        return text.Length > charactersMax ? $"{text.ToString(0, (int)charactersMax)}…" : text.ToString().TrimEnd();
    }

    /// <summary>Short texts are often valid messages by chance. But the tag of a first field that is a string is a line
    /// break, with which few texts begin.</summary>
    private static bool IsMessage(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty || (bytes.Span[0] != '\n' && IsText(bytes.Span)))
        {
            return false;
        }

        try
        {
            for (var reader = new WireReader(bytes); reader.TryReadTag(out _, out var type);)
            {
                reader.Skip(type);
            }

            return true;
        }
        catch (CoreFormatException)
        {
            return false;
        }
    }

    private static void Append(StringBuilder text, ReadOnlyMemory<byte> message, int depth, long charactersMax)
    {
        var reader = new WireReader(message);
        while (text.Length <= charactersMax && reader.TryReadTag(out var field, out var type))
        {
            text.Append(' ', 2 * depth).Append(field);
            if (type != WireType.Bytes)
            {
                text.Append(": ").Append(NumberOf(ref reader, type, message)).Append('\n');
            }
            else if (reader.ReadBytes(type) is var bytes && depth < DepthMax && IsMessage(bytes))
            {
                Append(text.Append(" {\n"), bytes, depth + 1, charactersMax);
                text.Append(' ', 2 * depth).Append("}\n");
            }
            else
            {
                var shown = BeginningOf(bytes, (int)Math.Min(int.MaxValue, charactersMax), isWhole: true).Span;
                text.Append(IsText(shown)
                    ? $": \"{JsonEncodedText.Encode(shown, JavaScriptEncoder.UnsafeRelaxedJsonEscaping)}\"\n"
                    : $": bytes {Convert.ToHexStringLower(shown)}\n");
            }
        }
    }

    /// <summary>A number of fixed size can be an integer or a real one, so both are shown.</summary>
    private static string NumberOf(ref WireReader reader, WireType type, ReadOnlyMemory<byte> message)
    {
        if (type == WireType.Varint)
        {
            return Invariant($"{(long)reader.ReadVarint()}");
        }

        var bytes = message.Span[reader.Position..];
        reader.Skip(type);
        return type == WireType.Fixed64
            ? Invariant(
                $"{BinaryPrimitives.ReadInt64LittleEndian(bytes)} or {BinaryPrimitives.ReadDoubleLittleEndian(bytes)}")
            : Invariant(
                $"{BinaryPrimitives.ReadInt32LittleEndian(bytes)} or {BinaryPrimitives.ReadSingleLittleEndian(bytes)}");
    }

    /// <summary>Text is cut between characters, so that it stays text.</summary>
    private static ReadOnlyMemory<byte> BeginningOf(ReadOnlyMemory<byte> payload, int bytesMax, bool isWhole)
    {
        var beginning = payload[..Math.Min(payload.Length, bytesMax)];
        if ((isWhole && beginning.Length == payload.Length) || Utf8.IsValid(beginning.Span))
        {
            return beginning;
        }

        Rune.DecodeLastFromUtf8(beginning.Span, out _, out var incomplete);
        return Utf8.IsValid(beginning.Span[..^incomplete]) ? beginning[..^incomplete] : beginning;
    }
}
