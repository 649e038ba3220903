using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;
using System.Text.Unicode;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Http;

/// <summary>Keys and values in JSON, which has text only: <c>"key":"cart/17"</c> where the bytes are UTF-8, and <c>"key64":"_w"</c>, in base64url, where they are not. The name tells them
/// apart, so that no text is taken for bytes.</summary>
internal static class BytesJson
{
    private static readonly JsonEncodedText Value = JsonEncodedText.Encode("value");
    private static readonly JsonEncodedText Value64 = JsonEncodedText.Encode("value64");
    private static readonly JsonEncodedText LargeBytes = JsonEncodedText.Encode("largeBytes");

    /// <summary>A key's value. Of a large one this is its <see cref="ObjectHead"/>, and <c>largeBytes</c> says how long the whole is.</summary>
    public static void WriteValue(Utf8JsonWriter json, ReadOnlyMemory<byte> value)
    {
        Write(json, Value, Value64, value.Span);
        if (ObjectHead.Of(value) is { } head)
        {
            json.WriteNumber(LargeBytes, head.Length);
        }
    }

    /// <param name="name">For text.</param>
    /// <param name="name64">The same with 64 behind it.</param>
    public static void Write(Utf8JsonWriter json, JsonEncodedText name, JsonEncodedText name64, ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
        {
            json.WriteString(name, bytes);
        }
        else
        {
            WriteBase64(json, name64, bytes);
        }
    }

    /// <summary>Whatever the bytes are.</summary>
    public static void WriteBase64(Utf8JsonWriter json, JsonEncodedText name64, ReadOnlySpan<byte> bytes)
    {
        var text = ArrayPool<byte>.Shared.Rent(Base64Url.GetEncodedLength(bytes.Length));
        json.WriteString(name64, text.AsSpan(0, Base64Url.EncodeToUtf8(bytes, text)));
        ArrayPool<byte>.Shared.Return(text);
    }
}
