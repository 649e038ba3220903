using System.Buffers;
using System.Text.Json;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Http;

/// <summary>Writes a page of a scan as a <see cref="ListingDocument"/>. <see cref="ListingReader"/> reads it.</summary>
internal static class ScanJson
{
    /// <param name="text">An empty buffer, which usually holds the result.</param>
    /// <param name="content">What the scan asked for.</param>
    public static ReadOnlyMemory<byte> Write(ArrayBufferWriter<byte> text, Scanned scanned, ScanContent content)
    {
        // The rows come last, so that a client can ask for the next page while it reads them.
        var listing = new ListingDocument
        {
            Count = scanned.Count,
            Next64 = scanned.Next is { } next ? new Base64Bytes(next.Memory) : null,
            Rows = content == ScanContent.Count ? null : scanned.Rows.Select(row => DocumentOf(row, content)),
        };
        ContractJson.Append(text, listing, ContractJson.Types.ListingDocument);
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
            JsonSerializer.Serialize(json, DocumentOf(row, content), ContractJson.Types.RowDocument);
            json.Reset();
            text.Write("\n"u8);
        }

        return text.WrittenMemory;
    }

    private static RowDocument DocumentOf(ScannedRow row, ScanContent content)
    {
        var document = new RowDocument
        {
            Revision = row.Revision.Value,
            ExpiresAfterMs = ContractJson.MillisecondsOf(row.ExpiresIn),
        };
        (document.Key, document.Key64) = BytesJson.Split(row.Key.Memory);
        if (content == ScanContent.Values)
        {
            (document.Value, document.Value64) = BytesJson.Split(row.Value);
            document.LargeBytes = ObjectHead.Of(row.Value)?.Length;
        }

        return document;
    }
}
