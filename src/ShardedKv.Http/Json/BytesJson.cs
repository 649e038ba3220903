using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using ShardedKv.Core.Keys;

namespace ShardedKv.Http.Json;

/// <summary>
/// Keys and values in JSON, as a pair of members: <c>"key":"cart/17"</c> if the bytes are UTF-8, and otherwise
/// <c>"key64":"_w"</c> in base64url. The name tells them apart, so that no text is mistaken for base64url.
/// </summary>
internal static class BytesJson
{
    /// <returns>One of the two members; the other is null.</returns>
    public static (Utf8Text? Text, Base64Bytes? Base64) Split(ReadOnlyMemory<byte> bytes) =>
        Utf8.IsValid(bytes.Span) ? (new Utf8Text(bytes), null) : (null, new Base64Bytes(bytes));

    /// <returns>Null if the document has neither member.</returns>
    public static ReadOnlyMemory<byte>? Join(Utf8Text? text, Base64Bytes? base64) => text?.Bytes ?? base64?.Bytes;

    /// <inheritdoc cref="Join"/>
    /// <exception cref="FormatException">The bytes are not a valid key.</exception>
    public static Key? KeyOf(Utf8Text? text, Base64Bytes? base64)
    {
        if (Join(text, base64) is not { } bytes)
        {
            return null;
        }

        return Key.TryOf(bytes, out var key)
            ? key
            : throw new FormatException("A key in the response is empty or too long.");
    }
}

/// <summary>A JSON string that stays in UTF-8, so that a large value is written without a copy.</summary>
[JsonConverter(typeof(Converter))]
internal sealed class Utf8Text(ReadOnlyMemory<byte> bytes)
{
    public ReadOnlyMemory<byte> Bytes => bytes;

    internal sealed class Converter : JsonConverter<Utf8Text>
    {
        public override Utf8Text Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            // Removing escapes never makes a text longer.
            var text = new byte[reader.ValueSpan.Length];
            return new Utf8Text(text.AsMemory(0, reader.CopyString(text)));
        }

        public override void Write(Utf8JsonWriter writer, Utf8Text value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Bytes.Span);
    }
}

/// <summary>Bytes as a JSON string in base64url.</summary>
[JsonConverter(typeof(Converter))]
internal sealed class Base64Bytes(ReadOnlyMemory<byte> bytes)
{
    public ReadOnlyMemory<byte> Bytes => bytes;

    public static void Write(Utf8JsonWriter json, ReadOnlySpan<byte> value)
    {
        // Base64url has nothing to escape, so the writer need not look through it.
        var text = ArrayPool<byte>.Shared.Rent(Base64Url.GetEncodedLength(value.Length) + 2);
        var end = 1 + Base64Url.EncodeToUtf8(value, text.AsSpan(1));
        text[0] = text[end] = (byte)'"';
        json.WriteRawValue(text.AsSpan(0, end + 1), skipInputValidation: true);
        ArrayPool<byte>.Shared.Return(text);
    }

    internal sealed class Converter : JsonConverter<Base64Bytes>
    {
        public override Base64Bytes Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var isPlain = reader is { TokenType: JsonTokenType.String, ValueIsEscaped: false };
            return new(
                isPlain ? Base64Url.DecodeFromUtf8(reader.ValueSpan) : Base64Url.DecodeFromChars(reader.GetString()));
        }

        public override void Write(Utf8JsonWriter writer, Base64Bytes value, JsonSerializerOptions options) =>
            Base64Bytes.Write(writer, value.Bytes.Span);
    }
}
