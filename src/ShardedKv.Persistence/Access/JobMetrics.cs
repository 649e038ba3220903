using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Akka.Actor;
using ShardedKv.Actors;

namespace ShardedKv.Persistence.Access;

/// <summary>The gauges of reminders and projections. Every member that can run one reads its state from the store, so a
/// member that hangs cannot hide its lag. Nothing is read while nobody listens.</summary>
internal static class JobMetrics
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly ConditionalWeakTable<Meter, Dictionary<string, Gauge>> Gauges = [];

    /// <summary>For actor systems that are neither a node nor a client node.</summary>
    private static readonly Meter Shared = new("ShardedKv");

    public static Task ReportQueueAsync(
        ActorSystem system, string queue, Func<Task<(TimeSpan Overdue, long Failed)>> read, CancellationToken stop) =>
        ReportAsync(
            system, [new("queue", queue)], read, stop,
            new("reminders.overdue", "s", "How long the first reminder has been due", of => of.Overdue.TotalSeconds),
            new("reminders.failed", "{reminder}", "Number of reminders without attempts left", of => of.Failed));

    public static Task ReportProjectionAsync(
        ActorSystem system, string journal, string name, Func<Task<KvProjectionStatus>> read, CancellationToken stop) =>
        ReportAsync(
            system, [new("journal", journal), new("projection", name)], read, stop,
            new("projection.lag", "s", "Age of the first event that is not handled", of => of.Lag.TotalSeconds),
            new("projection.failing", "{projection}", "1 while an error stops it", of => of.Error is null ? 0 : 1),
            new("projection.paused", "{projection}", "1 while it is paused", of => of.IsPaused ? 1 : 0));

    private static async Task ReportAsync<T>(
        ActorSystem system,
        KeyValuePair<string, object?>[] tags,
        Func<Task<T>> read,
        CancellationToken stop,
        params Figure<T>[] figures)
    {
        while (!stop.IsCancellationRequested)
        {
            var meter = system.HasExtension<ShardedKvClientNode>() ? ShardedKvClientNode.Get(system).Meter
                : system.HasExtension<ShardedKvExtension>() ? ShardedKvExtension.Get(system).Meter
                : Shared;
            var gauges = Array.ConvertAll(figures, figure => GaugeOf(meter, figure));
            if (Array.Exists(gauges, gauge => gauge.Instrument.Enabled))
            {
                // During an outage of the store, which has alerts of its own, the last values stay.
                var reading = read();
                await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                foreach (var (gauge, figure) in gauges.Zip(figures).Where(_ => reading.IsCompletedSuccessfully))
                {
                    var value = figure.Of(await reading.ConfigureAwait(false));
                    gauge.Values[string.Concat(tags)] = (new(value, tags.Concat(meter.Tags ?? [])), stop);
                }
            }

            await Task.Delay(Interval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static Gauge GaugeOf<T>(Meter meter, Figure<T> figure)
    {
        var known = Gauges.GetOrCreateValue(meter);
        lock (known)
        {
            return known[figure.Name] = known.GetValueOrDefault(figure.Name)
                ?? new Gauge(meter, $"shardedkv.{figure.Name}", figure.Unit, figure.Description);
        }
    }

    private sealed record Figure<T>(string Name, string Unit, string Description, Func<T, double> Of);

    private sealed class Gauge
    {
        public Gauge(Meter meter, string name, string unit, string description) =>
            Instrument = meter.CreateObservableGauge(name, Observe, unit, description);

        public Instrument Instrument { get; }

        public ConcurrentDictionary<string, (Measurement<double> Last, CancellationToken End)> Values { get; } = new();

        private IEnumerable<Measurement<double>> Observe() =>
            Values.Values.Where(value => !value.End.IsCancellationRequested).Select(value => value.Last);
    }
}
