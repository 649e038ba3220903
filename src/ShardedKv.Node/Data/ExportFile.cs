using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Node.Data;

/// <summary>Writes and reads the lines of an export, and holds one at a time.</summary>
internal static class ExportFile
{
    /// <summary>The first line that <c>skv collection list --csv</c> prints.</summary>
    public const string ListingHeader = "id,value,id64,value64";

    public const string Listing =
        "This is a listing of a collection's values, which cannot be imported. To copy or edit a collection, use "
        + "'skv collection export' and 'skv collection import'.";

    /// <summary>Leaves room for the escapes of the longest payload.</summary>
    private const int LineBytesMax = 4 * ExportLine.PayloadBytesMax;

    private const int ChunkBytes = 64 << 10;

    private const string NoExport =
        "This is not the export of an entity or a collection, which 'skv entity export' and 'skv collection export' "
        + "write. Plain keys are imported with 'skv import'.";

    /// <summary>It also recognizes one that a spreadsheet has saved with quotes or another separator.</summary>
    public static bool IsListing(string start) => string.Concat(start.Take(64).Where(char.IsAsciiLetterOrDigit))
        .StartsWith(ListingHeader.Replace(",", "", StringComparison.Ordinal), StringComparison.OrdinalIgnoreCase);

    /// <summary>Yields the text in pieces. Each is valid until the next is asked for.</summary>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> WriteAsync(IAsyncEnumerable<ExportLine> lines)
    {
        var text = new ArrayBufferWriter<byte>();
        await foreach (var line in lines.ConfigureAwait(false))
        {
            ContractJson.Append(text, line, ExportJson.Default.ExportLine);
            text.Write("\n"u8);
            if (text.WrittenCount >= ChunkBytes || line.End == true)
            {
                yield return text.WrittenMemory;
                text = text.Capacity > 16 * ChunkBytes ? new() : text;
                text.ResetWrittenCount();
            }
        }
    }

    /// <summary>Yields the header and the records. It takes any white space between them, a byte order mark, and the
    /// UTF-16 that a redirection in Windows PowerShell writes.</summary>
    /// <param name="reserve">Is told the length of a line that is long.</param>
    /// <exception cref="ArgumentException">The text is not a whole export.</exception>
    public static async IAsyncEnumerable<ExportLine> ReadAsync(
        PipeReader body, Func<long, ValueTask> reserve,
        [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        var start = await body.ReadAtLeastAsync(2, cancellation).ConfigureAwait(false);
        if (start.Buffer.Slice(0, Math.Min(2, start.Buffer.Length)).ToArray() is [0x1F, 0x8B] or [(byte)'P', (byte)'K'])
        {
            throw new ArgumentException("The file is compressed. Unpack it first.");
        }

        body.AdvanceTo(start.Buffer.Start);
        using var characters = new StrictText(body.AsStream(leaveOpen: true));
        using var text = new MeasuredText(characters, reserve);
        var lines = JsonSerializer
            .DeserializeAsyncEnumerable(text, ExportJson.Default.ExportLine, topLevelValues: true, cancellation)
            .GetAsyncEnumerator(cancellation);
        await using var disposing = lines.ConfigureAwait(false);
        for (var number = 1L; ; number++)
        {
            var line = await NextAsync(lines, number, text).ConfigureAwait(false) ?? throw new ArgumentException(number == 1
                ? "The file is empty."
                : $"The file ends after record {number - 1}, and lacks its last line. Its export or its copy was cut "
                    + "off.");
            text.BeginLine();
            if (number == 1 && (line.Entity?.Format ?? line.Collection?.Format) is var format and not ExportLine.Format)
            {
                throw new ArgumentException(
                    format is null ? NoExport : $"This program cannot read exports of format {format}.");
            }

            if (line.End == true)
            {
                if (await NextAsync(lines, number + 1, text).ConfigureAwait(false) is not null)
                {
                    throw new ArgumentException(
                        $"The file goes on after its end in record {number}. Import each export by itself.");
                }

                yield break;
            }

            yield return line;
        }
    }

    private static async ValueTask<ExportLine?> NextAsync(
        IAsyncEnumerator<ExportLine?> lines, long number, MeasuredText text)
    {
        try
        {
            return !await lines.MoveNextAsync().ConfigureAwait(false) ? null
                : lines.Current is { Members: 1 } line ? line
                : throw new JsonException();
        }
        catch (DecoderFallbackException invalid)
        {
            throw new ArgumentException($"The file cannot be read: {invalid.Message}. Save it as UTF-8.", invalid);
        }
        catch (Exception invalid) when (invalid is JsonException or FormatException)
        {
            throw new ArgumentException(
                invalid is JsonException json
                    ? MistakeIn(text.Start) ?? FaultOf(json, number)
                    : $"In or after record {number} of the file, a `payload64` or a field is not valid base64url.",
                invalid);
        }
    }

    /// <returns>What a file is that people take for an export; null if it is none of those.</returns>
    private static string? MistakeIn(string start) =>
        IsListing(start) ? Listing
        : string.Concat(start.Where(one => !char.IsWhiteSpace(one))) is var bare
            && (bare.StartsWith("[{\"entity\"", StringComparison.Ordinal)
                || bare.StartsWith("[{\"collection\"", StringComparison.Ordinal))
        ? "The export has been saved as one JSON list. Remove the brackets around its records, and the commas between "
            + "them."
        : null;

    /// <summary>The serializer's own message can quote a value, and names C# types.</summary>
    /// <param name="number">The record that was asked for. The serializer reads ahead, so the fault can be later.
    /// </param>
    private static string FaultOf(JsonException invalid, long number)
    {
        var member = invalid.Path?.Split('.', 2) is [_, var path] ? path : "";
        var isInHeader = member.Split('.')[0] is "entity" or "collection";
        if (number == 1 && invalid.LineNumber is null or 0 && !isInHeader)
        {
            return NoExport;
        }

        var place = invalid.LineNumber is { } line ? $"Line {line + 1}" : $"Record {number}";
        return $"{place} of the file is not valid{(member.Length > 0 ? $" at `{QuotedText.Excerpt(member)}`" : "")}. "
            + "It may be cut off, or have a slip in its JSON or a missing member.";
    }

    /// <summary>The serializer buffers a whole line, so this bounds and announces what it reads for one.</summary>
    private sealed class MeasuredText(StrictText text, Func<long, ValueTask> reserve) : Utf8Stream(text)
    {
        private const int StartBytes = 64;

        private long _lineBytes;

        /// <summary>The first characters of the text.</summary>
        public string Start { get; private set; } = "";

        public void BeginLine() => _lineBytes = 0;

        public override async ValueTask<int> ReadAsync(
            Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var read = await base.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            Start += Start.Length < StartBytes ? Encoding.UTF8.GetString(buffer.Span[..Math.Min(read, StartBytes)]) : "";
            await reserve((_lineBytes += read) <= LineBytesMax
                ? _lineBytes
                : throw new ArgumentException($"A record of the file has more than {LineBytesMax >> 20} MiB."))
                    .ConfigureAwait(false);
            return read;
        }
    }
}
