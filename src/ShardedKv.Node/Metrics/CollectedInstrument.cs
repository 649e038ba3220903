using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Globalization;
using Prometheus;
using Tag = System.Collections.Generic.KeyValuePair<string, object?>;

namespace ShardedKv.Node.Metrics;

/// <summary>Passes the measurements of one instrument to its series in a registry. Any thread may call it.</summary>
internal sealed class CollectedInstrument(Instrument instrument, CollectorRegistry registry)
{
    /// <summary>Further series are left out. Tags that grow with the data would otherwise fill the memory of the node
    /// and of its scraper.</summary>
    public const int SeriesMax = 2_000;

    private readonly ConcurrentDictionary<Tag[], Action<double>> _series = new(new TagsComparer());
    private readonly Type _type = instrument.GetType().GetGenericTypeDefinition();

    public string Name => field ??= MetricName.Of(instrument.Name, instrument.Unit, Kind);

    public bool IsIncomplete { get; private set; }

    private MetricKind Kind => _type == typeof(Counter<>) || _type == typeof(ObservableCounter<>) ? MetricKind.Counter
        : _type == typeof(Histogram<>) ? MetricKind.Histogram
        : MetricKind.Gauge;

    public void Record(double value, ReadOnlySpan<Tag> tags)
    {
        if (_series.GetAlternateLookup<ReadOnlySpan<Tag>>().TryGetValue(tags, out var record))
        {
            record(value);
        }
        else if (_series.Count < SeriesMax)
        {
            _series.GetOrAdd(tags.ToArray(), NewSeries)(value);
        }
        else
        {
            IsIncomplete = true;
        }
    }

    private Action<double> NewSeries(Tag[] tags)
    {
        var labels = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in (Tag[])[.. instrument.Meter.Tags ?? [], .. instrument.Tags ?? [], .. tags])
        {
            labels[MetricName.OfLabel(name)] = Convert.ToString(value, CultureInfo.InvariantCulture) ?? "";
        }

        var (factory, help) = (Prometheus.Metrics.WithCustomRegistry(registry), instrument.Description ?? "");
        var (names, values) = (labels.Keys.ToArray(), labels.Values.ToArray());
        factory.ExemplarBehavior = ExemplarBehavior.NoExemplars();
        var buckets = (instrument as Histogram<double>)?.Advice?.HistogramBucketBoundaries?.ToArray();
        return Kind switch
        {
            MetricKind.Histogram =>
                factory.CreateHistogram(Name, help, names, new() { Buckets = buckets }).WithLabels(values).Observe,
            MetricKind.Counter => factory.CreateCounter(Name, help, names).WithLabels(values).Inc,
            _ when _type == typeof(UpDownCounter<>) => factory.CreateGauge(Name, help, names).WithLabels(values).Inc,
            _ => factory.CreateGauge(Name, help, names).WithLabels(values).Set,
        };
    }
}
