using System.Buffers;
using System.Text.Json;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Export;

/// <summary>Writes rows as <c>skv scan --json</c> does, one on each line, with or without a list around them.</summary>
internal sealed class JsonExport(bool isList) : IExportFormat
{
    private readonly ArrayBufferWriter<byte> _row = new();

    public string Name => isList ? "json" : "jsonl";

    public ReadOnlySpan<byte> Beginning => isList ? "["u8 : [];

    public ReadOnlySpan<byte> End => isList ? "\n]\n"u8 : [];

    public void Write(ArrayBufferWriter<byte> text, ScannedRow row, bool isFirst)
    {
        using (var json = new Utf8JsonWriter(_row, ReadableJson.WriterOptions))
        {
            ScanJson.Write(json, row, ScanContent.Values);
        }

        MoveRow(text, isFirst);
    }

    public void WritePart(ArrayBufferWriter<byte> text, ScannedRow part, long offset, long whole, bool isFirst)
    {
        using (var json = new Utf8JsonWriter(_row, ReadableJson.WriterOptions))
        {
            json.WriteStartObject();
            ScanJson.WriteKey(json, part.Key.Span);
            json.WriteNumber("offset"u8, offset);
            json.WriteNumber("largeBytes"u8, whole);
            if (ContractJson.MillisecondsOf(part.ExpiresIn) is { } left)
            {
                json.WriteNumber("expiresAfterMs"u8, left);
            }

            json.WritePropertyName("value64"u8);
            Base64Bytes.Write(json, part.Value.Span);
            json.WriteEndObject();
        }

        MoveRow(text, isFirst);
    }

    private void MoveRow(ArrayBufferWriter<byte> text, bool isFirst)
    {
        text.Write(!isList ? [] : isFirst ? "\n"u8 : ",\n"u8);
        text.Write(PrintableText.OfJson(_row.WrittenMemory).Span);
        text.Write(isList ? [] : "\n"u8);
        _row.ResetWrittenCount();
    }
}
