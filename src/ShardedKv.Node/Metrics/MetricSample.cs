namespace ShardedKv.Node.Metrics;

/// <param name="Suffix">Of the family's name: empty, or a histogram's _bucket, _sum or _count.</param>
/// <param name="Labels">As they stand in the text, braces included; empty without any.</param>
internal readonly record struct MetricSample(string Suffix, string Labels, double Value);
