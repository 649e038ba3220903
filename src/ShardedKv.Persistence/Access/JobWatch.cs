using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Reminders;

namespace ShardedKv.Persistence.Access;

/// <summary>Reads a store's <see cref="JobSurvey"/> until the actor system ends, for the gauges of the queues and for
/// the node's health. A member that is no node of that store reads nothing while nobody listens to the gauges.
/// </summary>
internal sealed class JobWatch
{
    /// <summary>With very many queues, the pause is so many times as long as a survey.</summary>
    private const int PauseFactor = 20;

    private static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);
    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentDictionary<object, Lazy<JobWatch>>> All = [];

    private readonly ConcurrentDictionary<string, QueueFigures> _included = new(StringComparer.Ordinal);
    private readonly ActorSystem _system;
    private readonly IKvStore? _store;
    private volatile TimeProvider? _time;
    private volatile JobSurvey? _last;

    private JobWatch(ActorSystem system, IKvStore? store)
    {
        (_system, _store) = (system, store);
        var stop = new CancellationTokenSource();
        system.WhenTerminated.ContinueWith(_ => stop.Cancel(), TaskScheduler.Default);
        _ = RunAsync(stop.Token);
    }

    /// <summary>Starts the watch if it does not run yet.</summary>
    /// <param name="store">Null means the actor system's store, whenever that starts.</param>
    /// <param name="time">A test's clock, or null.</param>
    public static JobWatch Of(ActorSystem system, IKvStore? store = null, TimeProvider? time = null)
    {
        var whole = store is null ? null : KvStore.Of(store).Whole;
        var watch = All.GetOrCreateValue(system)
            .GetOrAdd(whole ?? (object)system, _ => new(() => new JobWatch(system, whole))).Value;
        watch._time = time ?? watch._time;
        return watch;
    }

    /// <summary>Gives a queue its gauges even while it is empty.</summary>
    public void Include(string queue) => _included[queue] = new(queue, TimeSpan.Zero, Failed: 0, IsPaused: false);

    internal async Task LookAsync(CancellationToken stop)
    {
        var store = _store ?? StoreSearch.Find(_system, StoreStart.None);
        var node = _system.HasExtension<ShardedKvExtension>() ? ShardedKvExtension.Get(_system) : null;
        node = store is not null && KvStore.Of(store).Whole == node?.Store ? node : null;
        if (store is null || !(JobMetrics.AreQueuesObserved(_system) || node is not null))
        {
            return;
        }

        JobSurvey? survey = null;
        try
        {
            var now = _time is { } time
                ? TimeBounds.Of(time)
                : await IStoreInternals.Of(store).GetTimeAsync().ConfigureAwait(false);
            var calls = new StoreCalls(store, ReadTimeout, stop);
            _last = survey = await JobSurvey.ReadAsync(calls, now?.Earliest.UtcTicks ?? DateTime.UtcNow.Ticks, _last)
                .ConfigureAwait(false);
            var queues = survey.Queues.UnionBy(_included.Values, one => one.Queue);
            JobMetrics.ReportQueues(_system, this, [.. queues], stop);
        }
        finally
        {
            // During an outage the gauges keep their values, but old findings would hide those of other nodes.
            node?.ReportJobs(survey?.Findings());
        }
    }

    private async Task RunAsync(CancellationToken stop)
    {
        CallSpans.EnterBackground();
        for (var pause = PauseMin; !stop.IsCancellationRequested;)
        {
            try
            {
                await Task.Delay(pause, stop).ConfigureAwait(false);
                var began = Stopwatch.GetTimestamp();
                await LookAsync(stop).ConfigureAwait(false);
                var ticks = PauseFactor * Stopwatch.GetElapsedTime(began).Ticks;
                pause = TimeSpan.FromTicks(Math.Clamp(ticks, PauseMin.Ticks, PauseMax.Ticks));
            }
            catch (Exception failure) when (!stop.IsCancellationRequested)
            {
                _system.Log.Debug("Cannot read the state of reminders and projections now: {0}", failure.Message);
            }
        }
    }
}
