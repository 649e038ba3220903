namespace ShardedKv.Node.Metrics;

/// <summary>One instrument's samples at one moment.</summary>
/// <param name="Name">As Prometheus wants it, without what a sample adds.</param>
/// <param name="LeftOut">Series beyond the collector's bound.</param>
internal sealed record MetricFamily(string Name, MetricKind Kind, string Help, IReadOnlyList<MetricSample> Samples, int LeftOut);
