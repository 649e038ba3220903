namespace ShardedKv.Node.Metrics;

internal enum MetricKind
{
    Counter,
    Gauge,
    Histogram,
}
