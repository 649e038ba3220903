using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>The workloads of persistent actors, on the default plugins of an actor system.</summary>
/// <param name="queries">Only a workload with a follower calls it.</param>
internal sealed class EntityLoad(ActorSystem system, Func<IEventsByTagQuery> queries)
{
    /// <summary>So many entities are added by one order, which must end within minutes.</summary>
    public const int FilledAtOnce = 100_000;

    /// <summary>A single actor's speed depends on where its shard is led, so at least this many take turns.</summary>
    private const int ActorsMin = 48;
    private const int Sleepers = 5_000;
    private const int LargeSleepers = 300;
    private const int EventsAfterSnapshot = 10;

    private static readonly TimeSpan AskMax = TimeSpan.FromSeconds(60);

    private readonly Lazy<IActorRef> _region = new(() => EntityRegion.Of(system));
    private Offset _followed = Offset.NoOffset();
    private int _filled;

    public Task<LoadResult> RunAsync(string step, LoadOrder order) => step switch
    {
        "persist" => WriteAsync(order, EntityActor.Persists),
        "snapshot" => WriteAsync(order, EntityActor.Saves),
        "large-events" => WriteAsync(order, EntityActor.PersistsLarge),
        "large-snapshots" => WriteAsync(order, EntityActor.SavesLarge),
        "followed" => WriteFollowedAsync(order),
        "new" => LoadOrders.RunAsync(order, _ => VisitAsync(NewId(), EntityActor.Persists), last => last == 1),
        "fill-wake" => FillSleepersAsync("small", Sleepers, EntityActor.Saves),
        "wake" => WakeAsync(order, "small", Sleepers),
        "fill-large-wake" => FillSleepersAsync("large", LargeSleepers, EntityActor.SavesLarge),
        "large-wake" => WakeAsync(order, "large", LargeSleepers),
        "fill-many" => FillManyAsync(),
        "many" => VisitManyAsync(order),
        "sharded" => InTurnAsync(
            order,
            Enumerable.Range(0, Math.Max(ActorsMin, order.Callers)).Select(number => $"sharded-{number}"),
            id => _region.Value.Ask<long>(EntityRegion.MessageFor(id, EntityActor.Persists), AskMax)),
        _ => throw new ArgumentException($"There is no step '{step}'.", nameof(step)),
    };

    private static string NewId() => $"{Guid.NewGuid():n}";

    /// <summary>Gives each call the entity that has rested longest, so that no two calls share one.</summary>
    private static Task<LoadResult> InTurnAsync<T>(LoadOrder order, IEnumerable<T> entities, Func<T, Task<long>> ask)
    {
        var resting = new ConcurrentQueue<T>(entities);
        return LoadOrders.RunAsync(order, _ => AskNextAsync(), last => last > 0);

        async Task<long> AskNextAsync()
        {
            var entity = resting.TryDequeue(out var next) ? next : throw new InvalidOperationException("All are busy.");
            var last = await ask(entity);
            resting.Enqueue(entity);
            return last;
        }
    }

    private IActorRef Start(string id) => system.ActorOf(Props.Create<EntityActor>(id));

    /// <summary>Starts an actor, asks it, and stops it.</summary>
    private async Task<long> VisitAsync(string id, string command)
    {
        var actor = Start(id);
        var last = await actor.Ask<long>(command, AskMax);
        system.Stop(actor);
        return last;
    }

    private async Task<LoadResult> WriteAsync(LoadOrder order, string command)
    {
        IActorRef[] actors = [.. Enumerable.Range(0, Math.Max(ActorsMin, order.Callers)).Select(_ => Start(NewId()))];
        await Task.WhenAll(actors.Select(actor => actor.Ask<long>(EntityActor.Report, AskMax)));
        var result = await InTurnAsync(order, actors, actor => actor.Ask<long>(command, AskMax));
        Array.ForEach(actors, system.Stop);
        return result;
    }

    /// <summary>The time ends when a live query by tag has delivered the last event too.</summary>
    private async Task<LoadResult> WriteFollowedAsync(LoadOrder order)
    {
        var delivered = 0L;
        var follower = queries().EventsByTag(EntityActor.Tag, _followed)
            .ViaMaterialized(KillSwitches.Single<EventEnvelope>(), Keep.Right)
            .To(Sink.ForEach<EventEnvelope>(envelope =>
            {
                _followed = envelope.Offset;
                Interlocked.Increment(ref delivered);
            }))
            .Run(system);
        var result = await WriteAsync(order, EntityActor.PersistsTagged);
        var lag = Stopwatch.StartNew();
        while (Interlocked.Read(ref delivered) < result.Requests && lag.Elapsed < AskMax)
        {
            await Task.Delay(1);
        }

        follower.Shutdown();
        return result with
        {
            PerSecond = result.Requests / ((result.Requests / result.PerSecond) + lag.Elapsed.TotalSeconds),
            Errors = result.Errors + Math.Abs(result.Requests - Interlocked.Read(ref delivered)),
        };
    }

    private Task<LoadResult> FillSleepersAsync(string size, int count, string save) => LoadOrders.FillAsync(
        async number =>
        {
            var actor = Start($"{size}-{number}");
            var last = await actor.Ask<long>(save, AskMax);
            for (var left = EventsAfterSnapshot; left > 0; left--)
            {
                last = await actor.Ask<long>(EntityActor.Persists, AskMax);
            }

            system.Stop(actor);
            return last;
        },
        last => last == EventsAfterSnapshot + 1,
        count);

    private Task<LoadResult> WakeAsync(LoadOrder order, string size, int count) => LoadOrders.RunAsync(
        order,
        _ => VisitAsync($"{size}-{Random.Shared.Next(count)}", EntityActor.Report),
        last => last == EventsAfterSnapshot + 1);

    /// <summary>Writes to the journal as an actor would, because a million recoveries would take the peer too long.
    /// </summary>
    private Task<LoadResult> FillManyAsync()
    {
        var (journal, first) = (Akka.Persistence.Persistence.Instance.Apply(system).JournalFor(""), _filled);
        _filled += FilledAtOnce;
        return LoadOrders.FillAsync(
            number => journal.Ask<object>(
                sender => new WriteMessages([new AtomicWrite(FirstEventOf(number))], sender, 0), AskMax, default),
            reply => reply is WriteMessagesSuccessful,
            FilledAtOnce);

        Persistent FirstEventOf(int number) =>
            new(EntityActor.NewEvent(), 1, $"many-{first + number}", writerGuid: $"{Guid.NewGuid()}");
    }

    private Task<LoadResult> VisitManyAsync(LoadOrder order)
    {
        // A prime stride spreads the visits, and none meets another.
        const long Stride = 7_919;
        var visits = Random.Shared.NextInt64(_filled);
        return LoadOrders.RunAsync(
            order,
            _ => VisitAsync($"many-{Interlocked.Increment(ref visits) * Stride % _filled}", EntityActor.Persists),
            last => last > 1);
    }
}
