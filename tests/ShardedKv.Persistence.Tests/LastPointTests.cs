using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Persistence;
using ShardedKv.Actors;
using ShardedKv.Actors.Links;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>Temporary hosts stop in order while a persistent actor on each of them stores events. Their successor
/// begins at the last restore point.</summary>
[Trait("Category", "Long")]
public sealed class LastPointTests : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private readonly TestFolder _folder = new();
    private readonly List<ActorSystem> _systems = [];
    private readonly ConcurrentDictionary<string, long> _acknowledged = new();
    private LinkNetwork _network = new();

    /// <param name="order">The hosts in the order in which they stop. Those after the founders have joined.</param>
    [Theory]
    [InlineData(1, "1", 0)]
    [InlineData(3, "123", 0), InlineData(3, "213", 150), InlineData(3, "312", 1300)]
    [InlineData(1, "12", 0), InlineData(1, "12", 300), InlineData(1, "12", 1300), InlineData(1, "21", 1300)]
    public async Task The_successor_has_every_acknowledged_event(int founders, string order, int gapMilliseconds)
    {
        var hosts = Enumerable.Range(1, order.Length).ToDictionary(number => $"{number}"[0], number =>
            Start("first", number, founders));
        await Task.WhenAll(hosts.Values.Select(ReadyAsync));
        await ShardedKvExtension.Get(hosts['1']).Operator.BackUpAsync().WaitAsync(Patience);
        foreach (var (name, host) in hosts)
        {
            await host.ActorOf(Props.Create(() => new Writer($"{name}", _acknowledged))).Ask<long>("write", Patience);
        }

        var stops = new List<Task>();
        foreach (var name in order)
        {
            stops.Add(CoordinatedShutdown.Get(hosts[name]).Run(CoordinatedShutdown.ClrExitReason.Instance));
            await Task.Delay(gapMilliseconds);
        }

        await Task.WhenAll(stops).WaitAsync(Patience);
        _network = new LinkNetwork();
        var successor = Start("next", 1, founders: 1);
        await ReadyAsync(successor);

        foreach (var name in hosts.Keys)
        {
            var writer = successor.ActorOf(Props.Create(() => new Writer($"{name}", _acknowledged)));
            var acknowledged = _acknowledged[$"{name}"];
            Assert.InRange(await writer.Ask<long>("count", Patience), acknowledged, acknowledged + 1);
        }
    }

    public Task InitializeAsync() => Task.FromResult(Directory.CreateDirectory(_folder.Sub("target")));

    public Task DisposeAsync() => Task.WhenAll(_systems.Select(system => system.Terminate()));

    public void Dispose() => _folder.Dispose();

    private static Task ReadyAsync(ActorSystem host) =>
        ShardedKvExtension.Get(host).Store.WaitUntilReadyAsync(Patience);

    private ActorSystem Start(string generation, int number, int founders)
    {
        var first = string.Join(',', Enumerable.Range(1, founders).Select(one => $"\"n{one}@n{one}:1\""));
        var config = NodeSpec.Plugins + $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF }
            akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout = 90s
            sharded-kv {
              node.hand-over-max = 60s
              node { name = n{{number}}, data-directory = "{{PathOf($"{generation}/n{number}")}}", temporary = on }
              bootstrap.nodes = [{{first}}]
              shards = 6
              journal.segmented-log { segment-bytes = 8MiB, write-bytes-max = 4MiB }
              backup { target = "{{PathOf("target")}}", interval = 36500d, keep-for = 8s, restore-on-start = on }
            }
            """;
        var system = ActorSystem.Create(
            "shop", BootstrapSetup.Create().WithConfig(config).And(_network.NodeSetup($"n{number}:1")));
        _systems.Add(system);
        ShardedKvExtension.Get(system);
        return system;
    }

    private string PathOf(string name) => _folder.Sub(name).Replace('\\', '/');

    /// <summary>Once it is told to, it stores an event every 20 ms until its actor system ends.</summary>
    private sealed class Writer : ReceivePersistentActor, IWithTimers
    {
        public Writer(string name, ConcurrentDictionary<string, long> acknowledged)
        {
            PersistenceId = name;
            Command<string>(text => text == "count", _ => Sender.Tell(LastSequenceNr));
            Command<string>(text => Persist(text, _ =>
            {
                acknowledged[name] = LastSequenceNr;
                if (text == "write")
                {
                    Sender.Tell(LastSequenceNr);
                }

                Timers.StartSingleTimer("next", "next", TimeSpan.FromMilliseconds(20));
            }));
        }

        public override string PersistenceId { get; }

        public ITimerScheduler Timers { get; set; } = null!;
    }
}
