using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Core.Requests;
using ShardedKv.EndToEnd.Benchmarks.Journals;
using ShardedKv.Persistence;
using static ShardedKv.EndToEnd.Benchmarks.Jobs.JobNodes;

namespace ShardedKv.EndToEnd.Benchmarks.Jobs;

/// <summary>Measures a projection at one of three embedded nodes.</summary>
internal sealed class JobsMeasurement(ActorSystem system, TextWriter output)
{
    public const string Usage = """
        jobs
        On three embedded nodes: how fast a projection catches up.
        """;

    private readonly IKvStore _store = ShardedKvExtension.Get(system).Store.WithTimeout(TimeSpan.FromMinutes(1));

    public async Task MeasureAsync()
    {
        const int ids = 1_000, events = 300_000;
        await ForAsync(ids, callers: 500, async id =>
        {
            var actor = system.ActorOf(
                Props.Create(() => new LoadActor($"entity-{id}", ShardedKvPersistence.JournalPluginId)));
            for (var number = 1; number <= events / ids; number++)
            {
                await actor.Ask<long>(new LoadActor.PersistOne(), TimeSpan.FromMinutes(1));
            }

            system.Stop(actor);
        });
        var projections = ShardedKvPersistence.Get(system).Projections;
        foreach (var name in new[] { "warm-up", "first", "second", "third" })
        {
            projections.Start(new KvProjection(name, null, async (envelope, transaction) =>
            {
                var key = $"{{{name}}}/{envelope.PersistenceId[^2..]}";
                transaction.Put(key, await transaction.GetAsync<int>(key) + 1);
            }));
            var rate = await RateAsync(events, () => projections.WaitAsync(name, TimeSpan.FromMinutes(5)));
            var counted = await _store.ScanAsync<int>($"{{{name}}}/").Select(entry => entry.Value).SumAsync();
            await output.WriteLineAsync($"Projection, {name}: {counted:N0} of {events:N0} events at {rate}; {Memory}");
        }
    }
}
