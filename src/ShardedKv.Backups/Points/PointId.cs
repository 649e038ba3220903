using System.Globalization;

namespace ShardedKv.Backups.Points;

/// <summary>Names a restore point, as in <c>20270131T020000123Z-7f3a</c>. Its text sorts by time.</summary>
/// <param name="Time">In whole milliseconds.</param>
/// <param name="Salt">Tells apart the points that two nodes take in the same millisecond.</param>
internal readonly record struct PointId(DateTimeOffset Time, ushort Salt)
{
    private const string TimeFormat = "yyyyMMdd'T'HHmmssfff'Z'";

    public static PointId At(DateTimeOffset time, ushort salt) =>
        new(DateTimeOffset.FromUnixTimeMilliseconds(time.ToUnixTimeMilliseconds()), salt);

    /// <returns>Null if the text is not an id.</returns>
    public static PointId? Parse(string text) =>
        text.ToUpperInvariant().Split('-') is [var timeText, { Length: 4 } saltText]
        && DateTimeOffset.TryParseExact(
            timeText, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        && ushort.TryParse(saltText, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var salt)
            ? new PointId(time, salt)
            : null;

    public override string ToString() =>
        Time.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture)
        + "-" + Salt.ToString("x4", CultureInfo.InvariantCulture);
}
