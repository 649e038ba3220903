using System.Buffers;
using System.Text.Json;
using System.Text.Unicode;
using ShardedKv.Core.Requests;

namespace ShardedKv.Http.Json;

/// <summary>Writes a page of a scan as a <see cref="ListingDocument"/>. <see cref="ListingReader"/> reads it.</summary>
/// <remarks>It does not use the serializer, which makes a full page about a fifth slower to serve.</remarks>
internal static class ScanJson
{
    private static readonly JsonEncodedText Key = JsonEncodedText.Encode("key");
    private static readonly JsonEncodedText Key64 = JsonEncodedText.Encode("key64");
    private static readonly JsonEncodedText Revision = JsonEncodedText.Encode("revision");
    private static readonly JsonEncodedText Value = JsonEncodedText.Encode("value");
    private static readonly JsonEncodedText Value64 = JsonEncodedText.Encode("value64");

    /// <param name="text">An empty buffer, which usually holds the result.</param>
    /// <param name="content">What the scan asked for.</param>
    public static ReadOnlyMemory<byte> Write(ArrayBufferWriter<byte> text, Scanned scanned, ScanContent content)
    {
        using (var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions))
        {
            json.WriteStartObject();
            json.WriteNumber("count"u8, scanned.Count);
            if (scanned.Next is { } next)
            {
                json.WritePropertyName("next64"u8);
                Base64Bytes.Write(json, next.Span);
            }

            // The rows come last, so that a client can ask for the next page while it reads them.
            if (content != ScanContent.Count)
            {
                json.WriteStartArray("rows"u8);
                foreach (var row in scanned.Rows)
                {
                    Write(json, row, content);
                }

                json.WriteEndArray();
            }

            json.WriteEndObject();
        }

        return ReadableJson.SafeInPages(text.WrittenMemory);
    }

    /// <summary>Each row on a line of its own. A count is written as a whole listing.</summary>
    public static ReadOnlyMemory<byte> Lines(Scanned scanned, ScanContent content)
    {
        var text = new ArrayBufferWriter<byte>(1024);
        using var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions);
        if (content == ScanContent.Count)
        {
            text.Write(Write(new ArrayBufferWriter<byte>(), scanned, content).Span);
            text.Write("\n"u8);
        }

        foreach (var row in scanned.Rows)
        {
            Write(json, row, content);
            json.Flush();
            json.Reset();
            text.Write("\n"u8);
        }

        return text.WrittenMemory;
    }

    public static void WriteKey(Utf8JsonWriter json, ReadOnlySpan<byte> key) => Write(json, Key, Key64, key);

    public static void Write(Utf8JsonWriter json, ScannedRow row, ScanContent content)
    {
        json.WriteStartObject();
        WriteKey(json, row.Key.Span);
        json.WriteNumber(Revision, row.Revision.Value);
        if (content == ScanContent.Values)
        {
            Write(json, Value, Value64, row.Value.Span);
            if (ObjectHead.Of(row.Value) is { } head)
            {
                json.WriteNumber("largeBytes"u8, head.Length);
            }
        }

        if (ContractJson.MillisecondsOf(row.ExpiresIn) is { } left)
        {
            json.WriteNumber("expiresAfterMs"u8, left);
        }

        json.WriteEndObject();
    }

    private static void Write(
        Utf8JsonWriter json, JsonEncodedText name, JsonEncodedText name64, ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes))
        {
            json.WriteString(name, bytes);
        }
        else
        {
            json.WritePropertyName(name64);
            Base64Bytes.Write(json, bytes);
        }
    }
}
