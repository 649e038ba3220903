using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace ShardedKv.Engine.Formats;

/// <summary>A counter as its key's value: a signed 64-bit number in decimal digits, so that people and programs read and set it as any other value.</summary>
internal static class CounterText
{
    /// <summary>Without a sign when it is positive, and without zeros in front.</summary>
    public static byte[] Of(long number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <summary>Takes what <see cref="Of"/> writes, and also zeros and a plus in front; no space and no end of a line.</summary>
    public static bool TryRead(ReadOnlySpan<byte> text, out long number) => Utf8Parser.TryParse(text, out number, out var read) && read == text.Length;
}
