using System.Buffers;
using System.Text.Json;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http.Problems;

namespace ShardedKv.Node.Http;

/// <summary>What a scan has shown as JSON: <c>{"count":1,"next64":"Y2FydC8xNw","rows":[{"key":"cart/17","revision":4,"value":"book"}]}</c>.</summary>
internal static class ScanJson
{
    private static readonly JsonEncodedText Rows = JsonEncodedText.Encode("rows");
    private static readonly JsonEncodedText Count = JsonEncodedText.Encode("count");
    private static readonly JsonEncodedText Next64 = JsonEncodedText.Encode("next64");
    private static readonly JsonEncodedText Key = JsonEncodedText.Encode("key");
    private static readonly JsonEncodedText Key64 = JsonEncodedText.Encode("key64");
    private static readonly JsonEncodedText Revision = JsonEncodedText.Encode("revision");

    // Named as a put names it, so that a row can be sent back as it is.
    private static readonly JsonEncodedText ExpiresAfterMs = JsonEncodedText.Encode("expiresAfterMs");

    /// <param name="content">Of the scan: rows have no value without <see cref="ScanContent.Values"/>, and with <see cref="ScanContent.Count"/> there are none.</param>
    /// <param name="text">Empty.</param>
    /// <returns>The answer, as a rule in <paramref name="text"/>.</returns>
    public static ReadOnlyMemory<byte> Write(ArrayBufferWriter<byte> text, Scanned scanned, ScanContent content)
    {
        using (var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions))
        {
            // Rows come last: a client that knows how many there are and where to go on asks for the next ones while it reads these.
            json.WriteStartObject();
            json.WriteNumber(Count, scanned.Count);
            if (scanned.Next is { } next)
            {
                // One form only: it goes into the next request as it is.
                BytesJson.WriteBase64(json, Next64, next.Span);
            }

            if (content != ScanContent.Count)
            {
                json.WriteStartArray(Rows);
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

    /// <summary>Each row on a line of its own; a count as the whole answer has it.</summary>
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

    private static void Write(Utf8JsonWriter json, ScannedRow row, ScanContent content)
    {
        json.WriteStartObject();
        BytesJson.Write(json, Key, Key64, row.Key.Span);
        json.WriteNumber(Revision, row.Revision.Value);
        if (content == ScanContent.Values)
        {
            BytesJson.WriteValue(json, row.Value);
        }

        if (row.ExpiresIn is { } left)
        {
            json.WriteNumber(ExpiresAfterMs, (long)Math.Ceiling(left.TotalMilliseconds));
        }

        json.WriteEndObject();
    }
}
