using System.Globalization;

namespace ShardedKv.Http.Routes;

/// <summary>Durations as HTTP and the command line take them: whole numbers with units, from the largest unit to the
/// smallest, such as <c>250ms</c>, <c>7d</c> or <c>1h30m</c>.</summary>
internal static class DurationSyntax
{
    /// <summary>Far beyond what any request takes, and within what a <see cref="TimeSpan"/> holds.</summary>
    private const long MillisecondsMax = 100_000_000_000_000;

    /// <returns>Null if the text is not of that form.</returns>
    public static TimeSpan? Read(ReadOnlySpan<char> text)
    {
        var (total, previous) = (0L, long.MaxValue);
        do
        {
            var number = Take(ref text, text.IndexOfAnyExceptInRange('0', '9'));
            var unit = MillisecondsOf(Take(ref text, text.IndexOfAnyInRange('0', '9')));
            if (unit == 0 || unit >= previous
                || !long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
                || count > (MillisecondsMax - total) / unit)
            {
                return null;
            }

            (total, previous) = (total + (count * unit), unit);
        }
        while (!text.IsEmpty);

        return TimeSpan.FromMilliseconds(total);
    }

    /// <param name="end">-1 takes all of the text.</param>
    private static ReadOnlySpan<char> Take(scoped ref ReadOnlySpan<char> text, int end)
    {
        var taken = end < 0 ? text : text[..end];
        text = text[taken.Length..];
        return taken;
    }

    private static long MillisecondsOf(ReadOnlySpan<char> unit) => unit switch
    {
        "ms" => 1,
        "s" => 1_000,
        "m" => 60_000,
        "h" => 3_600_000,
        "d" => 86_400_000,
        _ => 0,
    };
}
