using System.Buffers;
using System.Globalization;
using System.Text;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cli.Terminal;

/// <summary>Keys and values for a terminal, on one line each: text as it is; control characters, other signs that nobody sees and bytes that are no text escaped as
/// <c>printf %b</c> reads them.</summary>
internal static class PrintableText
{
    private static readonly SearchValues<byte> Plain = SearchValues.Create([.. Enumerable.Range(' ', '~' - ' ' + 1).Where(letter => letter != '\\').Select(letter => (byte)letter)]);

    /// <summary>A large value is <c>\[2500001 bytes in parts]</c>. No other value looks so, since its backslashes are doubled.</summary>
    public static void WriteValue(IBufferWriter<byte> text, ReadOnlyMemory<byte> value)
    {
        if (ObjectHead.Of(value) is { } head)
        {
            text.Write(Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"\\[{head.Length} bytes in parts]")));
        }
        else
        {
            Write(text, value.Span);
        }
    }

    public static void Write(IBufferWriter<byte> text, ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var plain = bytes.IndexOfAnyExcept(Plain) is var end and >= 0 ? end : bytes.Length;
            text.Write(bytes[..plain]);
            bytes = bytes[plain..];
            if (bytes.IsEmpty)
            {
                return;
            }

            var isText = Rune.DecodeFromUtf8(bytes, out var sign, out var length) == OperationStatus.Done;
            if (isText && sign.Value != '\\' && IsSeen(sign))
            {
                text.Write(bytes[..length]);
            }
            else
            {
                Escape(text, bytes[..length]);
            }

            bytes = bytes[length..];
        }
    }

    /// <summary>JSON for a terminal: the same text, with signs that nobody sees as JSON escapes them. Line ends between texts stay.</summary>
    public static ReadOnlyMemory<byte> OfJson(ReadOnlyMemory<byte> json)
    {
        if (!json.Span.ContainsAnyExceptInRange((byte)0, (byte)127))
        {
            return json;
        }

        var text = new ArrayBufferWriter<byte>(json.Length + 64);
        Span<char> units = stackalloc char[2];
        for (var rest = json.Span; !rest.IsEmpty;)
        {
            Rune.DecodeFromUtf8(rest, out var sign, out var length);
            if (sign.IsAscii || IsSeen(sign))
            {
                text.Write(rest[..length]);
            }
            else
            {
                foreach (var unit in units[..sign.EncodeToUtf16(units)])
                {
                    text.Write(Encoding.ASCII.GetBytes($"\\u{(int)unit:X4}"));
                }
            }

            rest = rest[length..];
        }

        return text.WrittenMemory;
    }

    /// <summary>A sign that changes the direction of text can make a line look like another. The two that join letters and emoji change only how these look.</summary>
    public static bool IsSeen(Rune sign) => sign.Value is 0x200C or 0x200D
        || Rune.GetUnicodeCategory(sign) is not (UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator);

    private static void Escape(IBufferWriter<byte> text, ReadOnlySpan<byte> bytes)
    {
        foreach (var one in bytes)
        {
            text.Write(one switch
            {
                (byte)'\\' => "\\\\"u8,
                (byte)'\n' => "\\n"u8,
                (byte)'\r' => "\\r"u8,
                (byte)'\t' => "\\t"u8,
                _ => Encoding.ASCII.GetBytes($"\\x{one:x2}"),
            });
        }
    }
}
