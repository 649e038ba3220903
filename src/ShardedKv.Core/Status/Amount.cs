using static System.FormattableString;

namespace ShardedKv.Core.Status;

/// <summary>Puts amounts, durations and progress into words, for <c>skv</c>, the status and the log alike.</summary>
internal static class Amount
{
    public const string Bytes = "bytes";

    private static readonly string[] Units = [Bytes, "KiB", "MiB", "GiB", "TiB"];

    public static string OfKeys(long keys, long bytes) => $"{keys} {(keys == 1 ? "key" : "keys")} ({Of(bytes)})";

    /// <param name="unit">In the plural. Bytes are given in the unit that fits.</param>
    public static string Of(double count, string unit = Bytes)
    {
        var power = 0;
        for (; unit == Bytes && count >= 1024 && power < Units.Length - 1; power++)
        {
            count /= 1024;
        }

        return Invariant($"{Math.Round(count, power == 0 ? 0 : 1)} {(power == 0 ? unit : Units[power])}");
    }

    /// <summary>Gives an estimated duration in one unit, rounded up.</summary>
    public static string Time(double seconds) => seconds switch
    {
        <= 120 => Invariant($"{Math.Ceiling(seconds)} s"),
        <= 7200 => Invariant($"{Math.Ceiling(seconds / 60)} min"),
        _ => Invariant($"{Math.Ceiling(seconds / 360) / 10} h"),
    };

    /// <summary>Returns a text such as "1.2 GiB of 3 GiB, about 40 s left".</summary>
    /// <param name="total">0 if it is unknown. If more than that is done, the total is raised.</param>
    /// <param name="perSecond">The <see cref="RecentRate"/>, or null if there is none.</param>
    public static string Progress(long done, long total, double? perSecond, string unit = Bytes)
    {
        var part = unit == Bytes ? Of(done) : Invariant($"{done}");
        return total <= 0
            ? Of(done, unit)
            : $"{part} of {Of(Math.Max(done, total), unit)}{TimeLeft(total - done, perSecond)}";
    }

    /// <returns>A text such as ", about 40 s left". It is empty if nothing remains, or if there is no rate.</returns>
    public static string TimeLeft(long remaining, double? perSecond) =>
        remaining > 0 && perSecond is > 0 and var rate ? $", about {Time(remaining / rate)} left" : "";
}
