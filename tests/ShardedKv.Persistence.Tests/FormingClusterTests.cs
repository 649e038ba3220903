using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Persistence;
using Akka.Streams.Dsl;
using ShardedKv.Actors;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Status;
using ShardedKv.Testing.Journals;

namespace ShardedKv.Persistence.Tests;

/// <summary>The plugins of a node whose cluster needs a second node.</summary>
public sealed class FormingClusterTests : IAsyncLifetime
{
    private const string Reason = "waiting for the other bootstrap nodes";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly string _folder = Directory.CreateTempSubdirectory("skv-forming-").FullName;
    private readonly LinkNetwork _network = new();
    private readonly List<ActorSystem> _systems = [];

    [Fact]
    public async Task A_recovery_and_a_query_outlast_the_timeout_while_the_cluster_forms()
    {
        var system = Start(1, "timeout = 3s");
        var written = system.ActorOf(Props.Create(() => new Counter())).Ask<long>("count", Patience);
        var query = ShardedKvPersistence.Get(system).ReadJournal.CurrentEventsByPersistenceId("other", 0, long.MaxValue)
            .RunWith(Sink.Seq<Akka.Persistence.Query.EventEnvelope>(), system);
        await Assert.ThrowsAsync<KvUnavailableException>(
            () => ShardedKvExtension.Get(system).Store.WaitUntilReadyAsync(TimeSpan.FromSeconds(4)));

        Start(2);

        Assert.Equal(1, await written);
        Assert.Empty(await query.WaitAsync(Patience));
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData("persistence"), InlineData("ddata")]
    public async Task A_remembered_entity_answers_a_message_that_was_sent_while_the_cluster_formed(string stateStore)
    {
        var system = Start(1, "timeout = 3s", $$"""
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            akka.cluster.sharding {
              state-store-mode = {{stateStore}}
              remember-entities = on
              remember-entities-store = eventsourced
            }
            """);
        var member = Akka.Cluster.Cluster.Get(system);
        await member.JoinAsync(member.SelfAddress).WaitAsync(Patience);
        var region = await ClusterSharding.Get(system).StartAsync(
            "counters",
            Props.Create(() => new Counter()),
            ClusterShardingSettings.Create(system),
            HashCodeMessageExtractor.Create(1, _ => "counter"));
        var written = region.Ask<long>("count", Patience);

        // This is longer than sharding waits for its remembered entities.
        await Assert.ThrowsAsync<KvUnavailableException>(
            () => ShardedKvExtension.Get(system).Store.WaitUntilReadyAsync(TimeSpan.FromSeconds(8)));
        Start(2);

        Assert.Equal(1, await written);
    }

    [Fact]
    public async Task After_the_start_timeout_a_write_fails_with_what_the_node_waits_for()
    {
        var system = Start(1, "timeout = 200ms, start-timeout = 200ms");
        var waiting = Assert.IsType<NodeHealth.NotServing>(await ShardedKvExtension.Get(system).HealthAsync());
        Assert.StartsWith(Reason, waiting.Reason, StringComparison.Ordinal);

        var failure = await FailureOfAWriteAsync(system);
        var health = await Akka.Persistence.Persistence.Instance.Apply(system)
            .CheckJournalHealthAsync(ShardedKvPersistence.JournalPluginId);

        Assert.Matches($"not ready: {Regex.Escape(Reason)}", failure);
        Assert.Contains(Reason, health.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_store_that_has_served_gets_only_the_usual_timeout()
    {
        var (system, other) = (Start(1, "timeout = 200ms"), Start(2));
        await ShardedKvExtension.Get(system).Store.WaitUntilReadyAsync(Patience);
        await ShardedKvExtension.Get(other).StopAsync();

        Assert.DoesNotContain("not ready", await FailureOfAWriteAsync(system), StringComparison.Ordinal);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<string> FailureOfAWriteAsync(ActorSystem system)
    {
        var journal = new JournalDriver(system, "a");
        var answers = await journal.Send(new AtomicWrite(journal.Event(1)));
        return Assert.IsType<WriteMessagesFailed>(answers[0]).Cause.Message;
    }

    private ActorSystem Start(int node, string settings = "timeout = 30s", string more = "")
    {
        var config = NodeSpec.Plugins + $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF }
            akka.persistence.sharded-kv { {{settings}} }
            sharded-kv {
              node { name = n{{node}}, data-directory = "{{_folder.Replace('\\', '/')}}/n{{node}}" }
              bootstrap.nodes = ["n1@n1:1", "n2@n2:1"]
              groups = 1
              shards = 8
            }
            {{more}}
            """;
        var setup = BootstrapSetup.Create().WithConfig(config).And(_network.NodeSetup($"n{node}:1"));
        var system = ActorSystem.Create("shop", setup);
        _systems.Add(system);
        ShardedKvExtension.Get(system);
        return system;
    }

    private sealed class Counter : ReceivePersistentActor
    {
        public Counter() => Command<string>(text => Persist(text, _ => Sender.Tell(LastSequenceNr)));

        public override string PersistenceId => "counter";
    }
}
