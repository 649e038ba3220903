using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Cluster;
using ShardedKv.Hosting;
using ShardedKv.TestKit;

namespace ShardedKv.Persistence.Tests;

/// <summary>Three hosted applications with Akka.Cluster, whose persistent entities are remembered in the journal.
/// </summary>
[Trait("Category", "Long")]
public sealed class ShardedEntityTests : IDisposable
{
    private const string Hocon = """
        akka {
          loglevel = OFF
          stdout-loglevel = OFF
          actor.provider = cluster
          remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
          cluster {
            gossip-interval = 100ms
            leader-actions-interval = 100ms
            sharding { rebalance-interval = 300ms, retry-interval = 300ms, remember-entities-store = eventsourced }
          }
        }
        """;

    private static readonly string[] Ids = [.. Enumerable.Range(0, 12).Select(id => $"counter-{id}")];
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private readonly List<IHost> _hosts = [];
    private readonly ConcurrentDictionary<string, (string Node, long Events)> _recovered = [];
    private Address? _seed;

    [Fact]
    public async Task Entities_run_beside_their_events_and_come_back_unasked_when_their_node_stops()
    {
        await using var cluster = await KvTestCluster.StartAsync(
            3, options => (options.CreateSystem, options.Config, options.Patience) = (HostAsync, Hocon, Patience));
        var region = ActorRegistry.For(cluster[0].System).Get<Counter>();
        await UntilAsync("each entity has an event", async id =>
        {
            try
            {
                return await region.Ask<long>(new ShardingEnvelope(id, "count once"), TimeSpan.FromSeconds(2)) == 1;
            }
            catch (AskTimeoutException)
            {
                // A message is lost if its entity is moved meanwhile.
                return false;
            }
        });
        await UntilAsync("each entity runs beside its events", async id =>
            _recovered[id].Node == (await cluster.LeaderOfAsync(ShardedKvPersistence.Get(cluster[0].System).KeyOf(id))).Name);
        var stopped = cluster.Nodes.Single(node => node.Name == _recovered[Ids[0]].Node);
        string[] affected = [.. Ids.Where(id => _recovered[id].Node == stopped.Name)];

        await stopped.StopAsync();

        await UntilAsync("each entity runs on another node", id => Task.FromResult(_recovered[id].Node != stopped.Name));
        Assert.All(affected, id => Assert.Equal(1, _recovered[id].Events));
        var system = cluster.Nodes.First(node => node != stopped).System;
        var ids = await ShardedKvPersistence.Get(system).ReadJournal.CurrentPersistenceIds().RunWith(Sink.Seq<string>(), system);
        Assert.Contains(ids, id => id.StartsWith("/sharding/countersShard/", StringComparison.Ordinal));

        Task UntilAsync(string what, Func<string, Task<bool>> holds) => cluster.UntilAsync(new KvTestCondition(
            what, async _ => Array.IndexOf(await Task.WhenAll(Ids.Select(holds)), false) is >= 0 and var place ? Ids[place] : null));
    }

    public void Dispose() => _hosts.ForEach(host => host.Dispose());

    private async Task<ActorSystem> HostAsync(KvTestNodeStart start)
    {
        Action<string, long> recovered = (id, events) => _recovered[id] = ($"n{start.Index + 1}", events);
        var host = new HostBuilder().ConfigureServices(services => services.AddAkka(start.SystemName, akka => akka
            .WithShardedKv()
            .WithShardedKvPersistence()
            .WithShardRegionNearStore<Counter>(
                "counters",
                (_, _, _) => id => Props.Create(() => new Counter(id, recovered)),
                system => KvEntityMessages.Create(ShardedKvPersistence.Get(system).KeyOf),
                options => (options.StableFor, options.RememberEntities) = (TimeSpan.FromSeconds(1), true))
            .AddHocon(start.Config, HoconAddMode.Prepend)
            .AddSetup(start.Links))).Build();
        _hosts.Add(host);
        await host.StartAsync();
        var member = Akka.Cluster.Cluster.Get(host.Services.GetRequiredService<ActorSystem>());
        member.Join(_seed ??= member.SelfAddress);
        return member.System;
    }

    private sealed class Counter : ReceivePersistentActor
    {
        public Counter(string id, Action<string, long> recovered)
        {
            PersistenceId = id;
            Recover<RecoveryCompleted>(_ => recovered(id, LastSequenceNr));
            Recover<string>(_ => { });
            Command<string>(_ => LastSequenceNr == 0, text => Persist(text, _ => Sender.Tell(LastSequenceNr)));
            Command<string>(_ => Sender.Tell(LastSequenceNr));
        }

        public override string PersistenceId { get; }
    }
}
