namespace ShardedKv.Core.Status;

/// <summary>A key with its rates, as estimated from a sample. Nodes send it to each other as JSON.</summary>
internal sealed record HotKey(byte[] Key, double RequestsPerSecond, double WritesPerSecond)
{
    /// <summary>Adds up the rates of equal keys.</summary>
    /// <returns>The busiest first.</returns>
    public static IEnumerable<HotKey> Sum(IEnumerable<HotKey> parts) => parts
        .GroupBy(part => Core.Keys.Key.Of(part.Key))
        .Select(same => new HotKey(
            same.First().Key, same.Sum(part => part.RequestsPerSecond), same.Sum(part => part.WritesPerSecond)))
        .OrderByDescending(hot => hot.RequestsPerSecond)
        .ThenBy(hot => Core.Keys.Key.Of(hot.Key));
}
