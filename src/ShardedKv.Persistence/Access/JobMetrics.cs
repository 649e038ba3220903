using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Persistence.Reminders;

namespace ShardedKv.Persistence.Access;

/// <summary>The gauges of reminders and projections. Their values come from the store, so a member that hangs cannot
/// hide its lag.</summary>
internal static class JobMetrics
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly ConditionalWeakTable<Meter, Dictionary<string, Gauge>> Gauges = [];

    /// <summary>For actor systems that are neither a node nor a client node.</summary>
    private static readonly Meter Shared = new("ShardedKv");

    private static readonly Figure<QueueFigures>[] OfQueues =
    [
        new("reminders.overdue", "s", "How long the first reminder has been due", of => of.Overdue.TotalSeconds),
        new("reminders.failed", "{reminder}", "Number of occurrences without attempts left", of => of.Failed),
        new("reminders.paused", "{queue}", "1 while the queue is paused", of => of.IsPaused ? 1 : 0),
    ];

    private static readonly Figure<KvProjectionStatus>[] OfProjections =
    [
        new("projection.lag", "s", "Age of the first event that is not handled", of => of.Lag.TotalSeconds),
        new("projection.failing", "{projection}", "1 while an error stops it", of => of.Error is null ? 0 : 1),
        new("projection.paused", "{projection}", "1 while it is paused", of => of.IsPaused ? 1 : 0),
    ];

    public static bool AreQueuesObserved(ActorSystem system) => AreObserved(MeterOf(system), OfQueues);

    /// <summary>Replaces what the source has reported before. The values stay until the token is cancelled.</summary>
    public static void ReportQueues(ActorSystem system, object source, QueueFigures[] queues, CancellationToken end) =>
        Report(MeterOf(system), OfQueues, source, queues, of => [new("queue", of.Queue)], end);

    /// <summary>It reads nothing while nobody listens.</summary>
    public static async Task ReportProjectionAsync(
        ActorSystem system, string journal, string name, Func<Task<KvProjectionStatus>> read, CancellationToken stop)
    {
        KeyValuePair<string, object?>[] tags = [new("journal", journal), new("projection", name)];
        while (!stop.IsCancellationRequested)
        {
            if (MeterOf(system) is var meter && AreObserved(meter, OfProjections))
            {
                // During an outage of the store, which has alerts of its own, the last values stay.
                var reading = read();
                await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (reading.IsCompletedSuccessfully)
                {
                    Report(meter, OfProjections, tags, [await reading.ConfigureAwait(false)], _ => tags, stop);
                }
            }

            await Task.Delay(Interval, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static Meter MeterOf(ActorSystem system) =>
        system.HasExtension<ShardedKvClientNode>() ? ShardedKvClientNode.Get(system).Meter
        : system.HasExtension<ShardedKvExtension>() ? ShardedKvExtension.Get(system).Meter
        : Shared;

    private static bool AreObserved<T>(Meter meter, Figure<T>[] figures) =>
        Array.Exists(figures, figure => GaugeOf(meter, figure).Instrument.Enabled);

    private static void Report<T>(
        Meter meter,
        Figure<T>[] figures,
        object source,
        T[] states,
        Func<T, KeyValuePair<string, object?>[]> tagsOf,
        CancellationToken end)
    {
        foreach (var figure in figures)
        {
            var values = states.Select(
                state => new Measurement<double>(figure.Of(state), tagsOf(state).Concat(meter.Tags ?? [])));
            GaugeOf(meter, figure).Values[source] = ([.. values], end);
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

        public ConcurrentDictionary<object, (Measurement<double>[] Last, CancellationToken End)> Values { get; } = [];

        /// <summary>If several sources report the same series, the highest value counts.</summary>
        private IEnumerable<Measurement<double>> Observe()
        {
            foreach (var ended in Values.Where(source => source.Value.End.IsCancellationRequested))
            {
                Values.TryRemove(ended);
            }

            return Values.Values.SelectMany(source => source.Last)
                .OrderByDescending(one => one.Value).DistinctBy(one => string.Concat(one.Tags.ToArray()));
        }
    }
}
