using System.Globalization;

namespace ShardedKv.Cli.Progress;

/// <summary>Counted things in words: bytes in the unit that fits, all else as it is.</summary>
internal static class Amount
{
    private static readonly string[] Units = ["bytes", "KiB", "MiB", "GiB", "TiB"];

    public static string OfKeys(long keys, long bytes) =>
        $"{keys} {(keys == 1 ? "key" : "keys")} ({Of(bytes, Units[0])})";

    /// <param name="unit">In the plural.</param>
    public static string Of(double count, string unit)
    {
        var power = 0;
        for (; unit == Units[0] && count >= 1024 && power < Units.Length - 1; power++)
        {
            count /= 1024;
        }

        return string.Create(CultureInfo.InvariantCulture, $"{Math.Round(count, power == 0 ? 0 : 1)} {(power == 0 ? unit : Units[power])}");
    }
}
