using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace ShardedKv.Engine.Formats;

/// <summary>Encodes a counter's value as a signed 64-bit number in decimal digits, so that people and programs can read
/// and set it like any other value.</summary>
internal static class CounterText
{
    /// <summary>Formats the number without a plus sign or leading zeros.</summary>
    public static byte[] Of(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Parses what <see cref="Of"/> writes. It also accepts leading zeros and a plus sign, but no spaces or
    /// line breaks.</summary>
    public static bool TryRead(ReadOnlySpan<byte> text, out long number) =>
        Utf8Parser.TryParse(text, out number, out var read) && read == text.Length;
}
