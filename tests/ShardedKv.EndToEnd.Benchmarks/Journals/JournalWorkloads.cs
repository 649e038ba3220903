using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace ShardedKv.EndToEnd.Benchmarks.Journals;

/// <param name="Milliseconds">How long each operation took, in ascending order.</param>
internal sealed record Figures(double EventsPerSecond, double[] Milliseconds)
{
    public double Percentile(int percent) => Milliseconds[Milliseconds.Length * percent / 100];

    public static string Medians(List<Figures> rounds)
    {
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Median(one => one.EventsPerSecond),16:0} {Median(one => one.Percentile(50)),7:0.00} {Median(one => one.Percentile(99)),7:0.00}");

        double Median(Func<Figures, double> figure) => rounds.Select(figure).Order().ElementAt(rounds.Count / 2);
    }
}

/// <summary>The workloads for one journal. Each run uses new persistence IDs.</summary>
internal sealed class JournalWorkloads(ActorSystem system, string journal, Func<IEventsByTagQuery> queries)
{
    /// <summary>A single actor's speed depends on where its shard is led, so this many take turns.</summary>
    private const int Turns = 12;

    private const int EventsAtOnce = 1_000;
    private const int ProjectedActors = 10;

    private static readonly TimeSpan AskMax = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan ProjectedPause = TimeSpan.FromMilliseconds(20);

    private Task<string[]>? _histories;

    public Func<string, bool> AcceptsId { get; init; } = _ => true;

    public Task<Figures> PersistAsync(int actors, TimeSpan time) => WriteAsync(actors, new LoadActor.PersistOne(), 1, time);

    public Task<Figures> PersistManyAsync(TimeSpan time) => WriteAsync(1, new LoadActor.PersistMany(EventsAtOnce), EventsAtOnce, time);

    /// <summary>One actor after the other recovers 1,000 events that were persisted one by one.</summary>
    public async Task<Figures> RecoverAsync(TimeSpan time)
    {
        var ids = await (_histories ??= WriteHistoriesAsync());
        var (began, took) = (Stopwatch.GetTimestamp(), new List<double>());
        while (Stopwatch.GetElapsedTime(began) < time)
        {
            var started = Stopwatch.GetTimestamp();
            var actor = Start(ids[took.Count % ids.Length]);
            if (await actor.Ask<long>(new LoadActor.PersistMany(0), AskMax) != EventsAtOnce)
            {
                throw new InvalidOperationException("An actor has not recovered all of its events.");
            }

            took.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
            system.Stop(actor);
        }

        return new Figures(took.Count * EventsAtOnce / Stopwatch.GetElapsedTime(began).TotalSeconds, [.. took.Order()]);
    }

    /// <summary>Measures the time from the call of Persist until a live query by tag delivers the event.</summary>
    public async Task<Figures> ProjectAsync(TimeSpan time)
    {
        var (tag, each) = (NewId(), (int)(time / ProjectedPause));
        var actors = await StartAsync(ProjectedActors);
        var running = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var delays = queries().EventsByTag(tag, Offset.NoOffset())
            .SkipWhile(_ => running.TrySetResult())
            .Select(envelope => LoadActor.AgeOf(envelope.Event).TotalMilliseconds)
            .Take(each * actors.Length)
            .RunWith(Sink.Seq<double>(), system);
        await actors[0].Ask<long>(new LoadActor.PersistOne(tag), AskMax);
        await running.Task.WaitAsync(AskMax);
        var began = Stopwatch.GetTimestamp();
        await Task.WhenAll(actors.Select(async (actor, place) =>
        {
            await Task.Delay(ProjectedPause * place / actors.Length);
            using var timer = new PeriodicTimer(ProjectedPause);
            for (var left = each; left > 0 && await timer.WaitForNextTickAsync(); left--)
            {
                await actor.Ask<long>(new LoadActor.PersistOne(tag), AskMax);
            }
        }));
        var rate = each * actors.Length / Stopwatch.GetElapsedTime(began).TotalSeconds;
        Array.ForEach(actors, system.Stop);
        return new Figures(rate, [.. (await delays.WaitAsync(AskMax)).Order()]);
    }

    /// <summary>Completes when they have recovered.</summary>
    public async Task<IActorRef[]> StartAsync(int count)
    {
        IActorRef[] actors = [.. Enumerable.Range(0, count).Select(_ => Start(NewId()))];
        await Task.WhenAll(actors.Select(actor => actor.Ask<long>(new LoadActor.PersistMany(0), AskMax)));
        return actors;
    }

    private string NewId() => Enumerable.Range(0, int.MaxValue).Select(_ => $"{Guid.NewGuid():n}"[..12]).First(AcceptsId);

    private IActorRef Start(string id) => system.ActorOf(Props.Create(() => new LoadActor(id, journal)));

    private async Task<Figures> WriteAsync(int atOnce, object command, int events, TimeSpan time)
    {
        var turns = atOnce == 1 ? Turns : 1;
        var (actors, took) = (await StartAsync(atOnce * turns), new List<double>());
        var began = Stopwatch.GetTimestamp();
        foreach (var (turn, some) in actors.Chunk(atOnce).Index())
        {
            var times = await Task.WhenAll(some.Select(async actor =>
            {
                var own = new List<double>();
                while (Stopwatch.GetElapsedTime(began) < time * (turn + 1) / turns)
                {
                    var asked = Stopwatch.GetTimestamp();
                    await actor.Ask<long>(command, AskMax);
                    own.Add(Stopwatch.GetElapsedTime(asked).TotalMilliseconds);
                }

                return own;
            }));
            took.AddRange(times.SelectMany(own => own));
        }

        var rate = took.Count * events / Stopwatch.GetElapsedTime(began).TotalSeconds;
        Array.ForEach(actors, system.Stop);
        return new Figures(rate, [.. took.Order()]);
    }

    private Task<string[]> WriteHistoriesAsync() => Task.WhenAll(Enumerable.Range(0, Turns).Select(async _ =>
    {
        var id = NewId();
        var actor = Start(id);
        for (var left = EventsAtOnce; left > 0; left--)
        {
            await actor.Ask<long>(new LoadActor.PersistOne(), AskMax);
        }

        system.Stop(actor);
        return id;
    }));
}
