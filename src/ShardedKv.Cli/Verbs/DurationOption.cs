using System.Globalization;

namespace ShardedKv.Cli.Verbs;

/// <summary>A whole number with its unit: 500ms, 30s, 5m; also 12h and 7d.</summary>
internal static class DurationOption
{
    private static readonly TimeSpan PatienceMax = TimeSpan.FromDays(1);

    /// <exception cref="UsageException">It is not of that form, is zero, or more than a day.</exception>
    public static TimeSpan Read(string name, string text, ExitCode refusal = ExitCode.Usage) => Read(text, PatienceMax)
        ?? throw new UsageException(
            $"{name} takes a whole number with a unit, such as 500ms, 30s or 5m, not '{text}'.", refusal);

    /// <returns>Null: it is not of that form, is zero, or more than that.</returns>
    public static TimeSpan? Read(string text, TimeSpan max)
    {
        var digits = text.AsSpan().TrimEnd("msdh");
        var unit = text[digits.Length..] switch
        {
            "ms" => 1,
            "s" => 1_000,
            "m" => 60_000,
            "h" => 3_600_000,
            "d" => 86_400_000,
            _ => 0,
        };
        var duration = int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max.TotalMilliseconds / Math.Max(1, unit)
            ? TimeSpan.FromMilliseconds((long)number * unit)
            : TimeSpan.Zero;
        return duration > TimeSpan.Zero && duration <= max ? duration : null;
    }
}
