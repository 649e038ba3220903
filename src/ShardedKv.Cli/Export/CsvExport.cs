using System.Buffers;
using System.Text;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Export;

/// <summary>Writes CSV in which a spreadsheet finds no formula.</summary>
internal sealed class CsvExport : IExportFormat
{
    public static string[] Columns { get; } =
        ["key", "value", "expiresAfterMs", "key64", "value64", "offset", "largeBytes"];

    public string Name => "csv";

    /// <summary>Without the byte order mark, Excel does not read UTF-8.</summary>
    public ReadOnlySpan<byte> Beginning => Encoding.UTF8.GetBytes($"\uFEFF{string.Join(',', Columns)}\n");

    public ReadOnlySpan<byte> End => [];

    public void Write(ArrayBufferWriter<byte> text, ScannedRow row, bool isFirst) =>
        Write(text, row, CsvCells.Of(row.Value.Span, mayBeNegative: true), ",");

    public void WritePart(ArrayBufferWriter<byte> text, ScannedRow part, long offset, long whole, bool isFirst) =>
        Write(text, part, ("", CsvCells.Base64Cell(part.Value.Span)), $"{offset},{whole}");

    private static void Write(
        ArrayBufferWriter<byte> text, ScannedRow row, (string Text, string Base64) value, string part)
    {
        // Where a comma is no separator, a key begins a cell that has the whole line.
        var key = CsvCells.Of(row.Key.Span, mayBeNegative: false);
        var expiry = ContractJson.MillisecondsOf(row.ExpiresIn);
        Encoding.UTF8.GetBytes($"{key.Text},{value.Text},{expiry},{key.Base64},{value.Base64},{part}\n", text);
    }
}
