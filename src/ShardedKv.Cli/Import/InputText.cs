using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Import;

/// <summary>Turns text as editors and shells save it into UTF-8 without a byte order mark.</summary>
/// <remarks>Input in UTF-8 is not checked here, but field by field, where the line is known.</remarks>
internal static class InputText
{
    /// <summary>How much of the beginning the format is detected from.</summary>
    public const int HeadBytes = 64 * 1024;

    private static readonly UTF8Encoding Utf8 = new(false, throwOnInvalidBytes: true);

    /// <summary>The mark of UTF-32 begins with that of UTF-16, so it comes first.</summary>
    private static readonly Encoding[] Marked =
    [
        Encoding.UTF8,
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
    ];

    /// <param name="head">The beginning of the text, which the stream also has.</param>
    /// <exception cref="UsageException">The input is an archive.</exception>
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

        var first = head;
        var marked = Array.Find(Marked, encoding => first.AsSpan().StartsWith(encoding.Preamble));
        var encoding = marked ?? given ?? head switch
        {
            [not 0, 0, not 0, 0, ..] => Marked[2],
            [0, not 0, 0, not 0, ..] => Marked[3],
            _ => Utf8,
        };
        var text = raw.AsStream();
        text.ReadExactly(new byte[marked?.Preamble.Length ?? 0]);
        var utf8 = encoding is UTF8Encoding ? raw : ReaderOf(Encoding.CreateTranscodingStream(text, encoding, Utf8));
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
