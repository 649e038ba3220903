using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Import;

/// <summary>Opens the input of an import as UTF-8, and shows its beginning.</summary>
internal static class InputText
{
    /// <summary>How much of the beginning the format is detected from.</summary>
    public const int HeadBytes = 64 * 1024;

    /// <param name="head">The beginning of the text, which the stream also has.</param>
    /// <exception cref="UsageException">The input is an archive.</exception>
    /// <exception cref="DecoderFallbackException">The input has invalid bytes.</exception>
    public static Stream Open(Stream input, Encoding? given, out byte[] head)
    {
        var raw = ReaderOf(input);
        head = Peek(raw);
        if (head is [0x1F, 0x8B, ..] or [(byte)'P', (byte)'K', 3, 4, ..] or [0x28, 0xB5, 0x2F, 0xFD, ..])
        {
            throw new UsageException(
                "The input is compressed, or is a spreadsheet's own file. Save a spreadsheet as CSV, "
                + "and unpack anything else first, as in: zcat FILE | skv import -");
        }

        var utf8 = ReaderOf(new Utf8Stream(new StrictText(raw.AsStream(), given)));
        head = Peek(utf8);
        return utf8.AsStream();
    }

    public static bool LooksLikeJson(ReadOnlySpan<byte> head) =>
        head.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..] or [(byte)'/', (byte)'/' or (byte)'*', ..];

    /// <summary>A pipe is used because it can be looked into without consuming anything.</summary>
    private static PipeReader ReaderOf(Stream stream) =>
        PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: HeadBytes, leaveOpen: true));

    private static byte[] Peek(PipeReader reader)
    {
        var buffer = reader.ReadAtLeastAsync(HeadBytes).AsTask().GetAwaiter().GetResult().Buffer;
        var head = buffer.ToArray();
        reader.AdvanceTo(buffer.Start);
        return head;
    }
}
