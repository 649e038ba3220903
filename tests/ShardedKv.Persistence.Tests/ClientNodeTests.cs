using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using ShardedKv.Testing.Journals;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>The plugins in a client node of a stand-alone cluster.</summary>
[Trait("Category", "Long")]
public sealed class ClientNodeTests
{
    private const int Ids = 8;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_backup_made_while_actors_write_restores_to_a_journal_whose_queries_and_recoveries_agree()
    {
        using var folder = new TestFolder();
        var large = new byte[2 << 20];
        new Random(1).NextBytes(large);
        await WithClusterAsync(folder.Sub("source"), "8", async (address, connect) =>
        {
            var system = connect();
            await SnapshotsOf(system).Ask<SaveSnapshotSuccess>(new SaveSnapshot(new("p0", 1, DateTime.UtcNow), large), Patience);
            JournalDriver[] journals = [.. Enumerable.Range(0, Ids).Select(id => new JournalDriver(system, $"p{id}"))];
            await Task.WhenAll(journals.Select(journal => journal.Write(journal.Event(1))));
            var backup = SkvProcess.RunAsync(["backup", "--out", folder.Sub("backup"), "--address", address]);
            await Task.WhenAll(journals.Select(async journal =>
            {
                for (var number = 2; !backup.IsCompleted; number++)
                {
                    await journal.Write(journal.Event(number));
                    await Task.Delay(10);
                }
            }));
            Assert.Equal(0, (await backup).Code);
        });

        await WithClusterAsync(folder.Sub("target"), "3", async (address, connect) =>
        {
            var (code, _, errors) = await SkvProcess.RunAsync(["restore", "--from", folder.Sub("backup"), "--address", address]);
            Assert.True(code == 0, errors);
            string[] again = ["restore", "--from", folder.Sub("backup"), "--overwrite", "--address", address];
            Assert.Equal(0, (await SkvProcess.RunAsync(again)).Code);
            var system = connect();
            var stored = new List<(string, long)>();
            foreach (var id in Enumerable.Range(0, Ids).Select(id => $"p{id}"))
            {
                var journal = new JournalDriver(system, id);
                var highest = (await journal.Replay()).Highest;
                Assert.True(highest > 0);
                await journal.Write(journal.Event(highest + 1));
                long[] numbers = [.. Enumerable.Range(1, (int)highest + 1).Select(number => (long)number)];
                await journal.ExpectEvents(numbers, highest + 1);
                stored.AddRange(numbers.Select(number => (id, number)));
            }

            var indexed = await ShardedKvPersistence.Get(system).ReadJournal.CurrentAllEvents(Offset.NoOffset())
                .RunWith(Sink.Seq<EventEnvelope>(), system).WaitAsync(Patience);
            Assert.Equal(stored, indexed.OrderBy(one => one.PersistenceId, StringComparer.Ordinal).Select(one => (one.PersistenceId, one.SequenceNr)));
            var loaded = await SnapshotsOf(system).Ask<LoadSnapshotResult>(new LoadSnapshot("p0", SnapshotSelectionCriteria.Latest, 1), Patience);
            Assert.True(large.AsSpan().SequenceEqual((byte[])loaded.Snapshot.Snapshot));

            // The journal now has events that the backup lacks.
            (code, _, errors) = await SkvProcess.RunAsync(again);
            Assert.Equal(3, code);
            Assert.Contains("journal 'default' has other events", errors, StringComparison.Ordinal);
        });
    }

    /// <summary>The command reads the rows itself, with the code that recovers actors.</summary>
    [Fact]
    public async Task The_last_release_reads_no_event_that_is_kept_after_its_deletion()
    {
        using var folder = new TestFolder();
        var older = Environment.GetEnvironmentVariable("SKV_OLDER_PROGRAM") ?? SkvProcess.Program;
        await WithClusterAsync(folder.Sub("cluster"), "4", async (address, connect) =>
        {
            var system = connect();
            var (projections, journal) = (ShardedKvPersistence.Get(system).Projections, new JournalDriver(system, "p"));
            projections.Start(new("log", null, ProjectionSpec.AppendAsync));
            await projections.PauseAsync("log");
            await journal.WriteTogether(journal.Events(1, 2));
            await journal.WriteTogether(journal.Events(3, 5));
            await journal.Delete(4);

            var (code, output, errors) = await SkvProcess.RunOtherAsync(older, ["events", "p", "--address", address]);

            Assert.Equal((0, "", "5"), (code, errors, output.Split('\t')[0]));
            await projections.ResumeAsync("log");
            await projections.WaitAsync("log", Patience);
            Assert.Equal(
                "1,2,3,4,5,", (await SkvProcess.RunAsync(["get", "log/p", "--address", address])).Output.Trim());
        });
    }

    private static IActorRef SnapshotsOf(ActorSystem system) => Akka.Persistence.Persistence.Instance.Apply(system).SnapshotStoreFor(null);

    /// <param name="use">Gets the cluster's HTTP address, and a function that starts a client node.</param>
    private static async Task WithClusterAsync(string folder, string shards, Func<string, Func<ActorSystem>, Task> use)
    {
        await using var cluster = await RunningCluster.StartAsync(folder, FreePorts.Blocks(1), "--nodes", "1", "--shards", shards);
        var status = await cluster.WaitForAsync(cluster.Addresses[0], "all groups have leaders", StatusClient.HasLeaders);
        ActorSystem? system = null;
        try
        {
            await use(cluster.Addresses[0].Authority, () => system = ActorSystem.Create("sharded-kv", NodeSpec.Plugins + $$"""
                akka.loglevel = OFF
                akka.actor.provider = remote
                akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
                akka.persistence.sharded-kv.start = client
                sharded-kv.bootstrap.nodes = ["n1@{{status.Nodes[0].RemotingAddress}}"]
                """));
        }
        finally
        {
            await (system?.Terminate() ?? Task.CompletedTask);
        }
    }
}
