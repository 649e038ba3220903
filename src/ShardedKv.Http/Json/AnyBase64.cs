using System.Buffers.Text;

namespace ShardedKv.Http.Json;

/// <summary>Reads base64 in either alphabet of RFC 4648, with or without padding.</summary>
internal static class AnyBase64
{
    /// <returns>Null if the text is not base64.</returns>
    public static byte[]? Decode(ReadOnlySpan<byte> text)
    {
        if (text.ContainsAny((byte)'+', (byte)'/'))
        {
            var converted = text.ToArray().AsSpan();
            converted.Replace((byte)'+', (byte)'-');
            converted.Replace((byte)'/', (byte)'_');
            text = converted;
        }

        return Base64Url.IsValid(text) ? Base64Url.DecodeFromUtf8(text) : null;
    }
}
