using System.Globalization;

namespace ShardedKv.Node.Http.Targets;

/// <summary>A part of a value, as the header <c>Range</c> asks for it (RFC 9110 §14).</summary>
/// <param name="From">Its first byte.</param>
/// <param name="Length">At least one.</param>
internal readonly record struct ByteRange(long From, long Length)
{
    private const string Unit = "bytes=";

    /// <param name="header">Several ranges, and what is none, ask for the whole.</param>
    /// <param name="length">Of the whole; at least one byte.</param>
    /// <param name="isBeyond">The whole has no byte of it.</param>
    /// <returns>Null: the whole.</returns>
    public static ByteRange? Read(string header, long length, out bool isBeyond)
    {
        isBeyond = false;
        var dash = header.IndexOf('-', StringComparison.Ordinal);
        if (!header.StartsWith(Unit, StringComparison.OrdinalIgnoreCase) || dash < 0 || header.Contains(',', StringComparison.Ordinal))
        {
            return null;
        }

        var first = header.AsSpan(Unit.Length, dash - Unit.Length).Trim();
        var last = header.AsSpan(dash + 1).Trim();
        long from = 0, to = length - 1;
        if ((!first.IsEmpty && !TryRead(first, out from)) || (!last.IsEmpty && !TryRead(last, out to)) || (first.IsEmpty && last.IsEmpty) || (!first.IsEmpty && to < from && !last.IsEmpty))
        {
            return null;
        }

        if (first.IsEmpty)
        {
            // So many from the end.
            isBeyond = to == 0;
            return isBeyond ? null : new ByteRange(length - Math.Min(to, length), Math.Min(to, length));
        }

        isBeyond = from >= length;
        return isBeyond ? null : new ByteRange(from, Math.Min(to, length - 1) - from + 1);
    }

    private static bool TryRead(ReadOnlySpan<char> digits, out long number) => long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out number);
}
