using System.Buffers;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Export;

/// <summary>How the rows of an export are written.</summary>
internal interface IExportFormat
{
    string Name { get; }

    ReadOnlySpan<byte> Beginning { get; }

    ReadOnlySpan<byte> End { get; }

    void Write(ArrayBufferWriter<byte> text, ScannedRow row, bool isFirst);

    /// <summary>Writes one of the rows of a large value.</summary>
    /// <param name="part">Has the part as its value.</param>
    /// <param name="whole">The length of the large value.</param>
    void WritePart(ArrayBufferWriter<byte> text, ScannedRow part, long offset, long whole, bool isFirst);
}
