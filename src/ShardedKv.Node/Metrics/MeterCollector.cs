using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using Prometheus;

namespace ShardedKv.Node.Metrics;

/// <summary>Listens to one meter, and has its instruments written in the text format of Prometheus. Any thread may
/// call it.</summary>
/// <remarks>The library's own adapter for meters would give the metrics other names, and export counters as gauges.
/// This one listens to the meter itself and not to its name, because a process may have several nodes.</remarks>
internal sealed class MeterCollector : IDisposable
{
    public const string MediaType = "text/plain; version=0.0.4; charset=utf-8";

    private readonly Lock _gate = new();
    private readonly MeterListener _listener = new();
    private readonly CollectorRegistry _recorded = Prometheus.Metrics.NewCustomRegistry();
    private readonly ConcurrentDictionary<Instrument, CollectedInstrument> _instruments = [];

    public MeterCollector(Meter meter)
    {
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (ReferenceEquals(instrument.Meter, meter))
            {
                _instruments[instrument] = new(
                    instrument, instrument.IsObservable ? Prometheus.Metrics.NewCustomRegistry() : _recorded);
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<int>((of, value, tags, _) => _instruments[of].Record(value, tags));
        _listener.SetMeasurementEventCallback<long>((of, value, tags, _) => _instruments[of].Record(value, tags));
        _listener.SetMeasurementEventCallback<double>((of, value, tags, _) => _instruments[of].Record(value, tags));
        _listener.Start();
    }

    public async Task<byte[]> CollectAsync()
    {
        using var text = new MemoryStream();
        await Observe().CollectAndExportAsTextAsync(text).ConfigureAwait(false);
        await _recorded.CollectAndExportAsTextAsync(text).ConfigureAwait(false);
        foreach (var instrument in _instruments.Values.Where(instrument => instrument.IsIncomplete))
        {
            text.Write(Encoding.UTF8.GetBytes($"# Further series of {instrument.Name} are left out\n"));
        }

        return text.ToArray();
    }

    public void Dispose() => _listener.Dispose();

    /// <summary>Each collection has a new registry, so that a series ends when its instrument no longer reports it.
    /// </summary>
    private CollectorRegistry Observe()
    {
        var observed = Prometheus.Metrics.NewCustomRegistry();
        lock (_gate)
        {
            foreach (var instrument in _instruments.Keys.Where(instrument => instrument.IsObservable))
            {
                _instruments[instrument] = new(instrument, observed);
            }

            _listener.RecordObservableInstruments();
        }

        return observed;
    }
}
