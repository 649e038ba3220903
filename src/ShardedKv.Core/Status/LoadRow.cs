namespace ShardedKv.Actors.Status;

/// <summary>
/// The rate and latency of requests in the last five seconds, measured at the nodes that received them. Requests from
/// client nodes, which store no data, count for the cluster and for shards, but for no node.
/// </summary>
/// <param name="RequestsPerSecond">The rate of all requests.</param>
/// <param name="WritesPerSecond">
/// The rate of writes, which are included in <paramref name="RequestsPerSecond"/>.
/// </param>
/// <param name="MeanMs">The mean time from a request's arrival to its reply, in milliseconds.</param>
public sealed record LoadRow(double RequestsPerSecond, double WritesPerSecond, double MeanMs)
{
    /// <summary>The median latency in milliseconds, accurate to about 10%. It is null for a shard.</summary>
    public double? P50Ms { get; init; }

    /// <summary>
    /// The 99th percentile of the latency in milliseconds, accurate to about 10%. It is null for a shard.
    /// </summary>
    public double? P99Ms { get; init; }

    /// <summary>
    /// The rate of requests that failed because the store was busy, full or unavailable, or whose outcome is unknown.
    /// They are included in <see cref="RequestsPerSecond"/>. It is null for a shard.
    /// </summary>
    public double? FailuresPerSecond { get; init; }
}
