using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Persistence;
using ShardedKv.Actors;
using ShardedKv.Testing.Journals;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>The manual's program that copies from Akka.Persistence.Sql.</summary>
[Trait("Category", "Long")]
public sealed class MoveInTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task A_remembered_entity_comes_back_from_the_store_with_its_state_from_SQL_also_without_events()
    {
        using var folder = new TestFolder();
        await using var cluster =
            await RunningCluster.StartAsync(folder.Sub("data"), FreePorts.Blocks(1), "--nodes", "1");
        var status = await cluster.WaitForAsync(cluster.Addresses[0], "it has leaders", StatusClient.HasLeaders);
        var node = $"n1@{status.Nodes[0].RemotingAddress}";
        string[] databases = [$"Data Source={folder.Sub("events.db")}", $"Data Source={folder.Sub("sharding.db")}"];
        var sql = (Config)Type.GetType("Akka.Persistence.Sql.SqlPersistence, Akka.Persistence.Sql", throwOnError: true)!
            .GetField("DefaultConfiguration")!.GetValue(null)!;
        var connections = databases.Select(database =>
            $"connection-string = \"\"\"{database}\"\"\", provider-name = SQLite.MS, auto-initialize = true");
        await using (var before = new SystemScope(Create(sql, "sql", [.. connections])))
        {
            Assert.Equal(2, await StartRegion(before.System, new()).Ask<long>(new ShardingEnvelope("a", 2), Patience));
            var emptied = new JournalDriver(before.System, "emptied");
            await emptied.Write(emptied.Events(1, 3));
            await emptied.Delete(3);
        }

        var program = Path.Combine(AppContext.BaseDirectory, OperatingSystem.IsWindows() ? "MoveIn.exe" : "MoveIn");
        string[] arguments = ["sharded-kv", node, "SQLite.MS", .. databases];
        using var copy = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true })!;
        using var patience = new CancellationTokenSource(Patience);
        await using var killing = patience.Token.Register(copy.Kill);
        var output = await copy.StandardOutput.ReadToEndAsync();
        await copy.WaitForExitAsync();
        Assert.True(copy.ExitCode == 0, output);

        var own = ShardedKvPersistence.DefaultConfiguration().WithFallback("second.name = sharding");
        await using var after = new SystemScope(Create(own, "sharded-kv", ["", "settings = second"]));
        ShardedKvClientNode.Get(after.System, new ShardedKvClientOptions { Nodes = [node] });
        var recovered = new TaskCompletionSource<long>();
        StartRegion(after.System, recovered);
        Assert.Equal(2, await recovered.Task.WaitAsync(Patience));
        await new JournalDriver(after.System, "emptied").ExpectEvents([], highest: 3);
    }

    /// <param name="settings">For the plugins of the entities, and for those of Akka.Cluster.Sharding.</param>
    private static ActorSystem Create(Config defaults, string plugin, string[] settings)
    {
        Config config = """
            akka.loglevel = OFF
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            akka.persistence { journal.plugin = journal0, snapshot-store.plugin = snapshot-store0 }
            akka.cluster.sharding {
              state-store-mode = persistence, remember-entities = on, remember-entities-store = eventsourced
              journal-plugin-id = journal1, snapshot-plugin-id = snapshot-store1, retry-interval = 300ms
            }
            """;
        foreach (var (kind, number) in
            new[] { ("journal", 0), ("journal", 1), ("snapshot-store", 0), ("snapshot-store", 1) })
        {
            config = config.WithFallback($"{kind}{number} {{ {settings[number]} }}")
                .WithFallback(defaults.GetConfig($"akka.persistence.{kind}.{plugin}").Root.AtKey($"{kind}{number}"));
        }

        return ActorSystem.Create(
            "sharded-kv", config.WithFallback(defaults).WithFallback(ClusterSharding.DefaultConfig()));
    }

    private static IActorRef StartRegion(ActorSystem system, TaskCompletionSource<long> recovered)
    {
        var cluster = Akka.Cluster.Cluster.Get(system);
        cluster.Join(cluster.SelfAddress);
        return ClusterSharding.Get(system).Start(
            "counters",
            Props.Create(() => new Counter(recovered)),
            ClusterShardingSettings.Create(system),
            HashCodeMessageExtractor.Create(4, _ => null));
    }

    private sealed class Counter : ReceivePersistentActor
    {
        public Counter(TaskCompletionSource<long> recovered)
        {
            Recover<RecoveryCompleted>(_ => { recovered.TrySetResult(LastSequenceNr); });
            Command<int>(count =>
            {
                PersistAll(Enumerable.Repeat("event", count), _ => { });
                DeferAsync(count, _ => Sender.Tell(LastSequenceNr));
            });
        }

        public override string PersistenceId => "counter";
    }
}
