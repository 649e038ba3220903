using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence.Journal;
using ShardedKv.Client;
using ShardedKv.Persistence;
using ShardedKv.Testing.Journals;

namespace ShardedKv.EndToEnd.Benchmarks;

/// <summary>Compares the console's pages about an application's data in a small and a large store, and measures
/// exports.</summary>
internal static class DataPagesMeasurement
{
    public const string Usage = """
        data-pages [COUNT]
          Fills one node with 1,000 values and events, and another with COUNT (1,000,000) of each. Asks both in turn
          for each page about them. Then exports from both, and imports the large export.
        """;

    private const int Small = 1_000;
    private const int Rounds = 200;

    private static readonly KvIndex<Order, string> ByCustomer = new("customer", order => order.Customer);
    private static readonly KvCollection<Order> Orders = new("orders", ByCustomer);

    private static readonly string[] Pages =
    [
        "data", "values?collection=orders&limit=25", "values?collection=orders&limit=25&index=customer&is=c7",
        "values?collection=orders&limit=25&index=customer&order=descending", "values?collection=orders&is=777",
        "persistence-ids?limit=50", "events?id=long&from=400&limit=25", "snapshots?id=long", "newest-events?limit=25",
        "newest-events?limit=25&tag=placed", "projections", "projection?name=idle",
    ];

    public static async Task RunAsync(int count, TestFolder folder, TextWriter output)
    {
        await using var small = await FillAsync(folder.Sub("small"), Small);
        await using var large = await FillAsync(folder.Sub("large"), count);
        RunningCluster[] both = [small, large];
        using var http = new HttpClient();
        await output.WriteLineAsync($"| Median of {Rounds} | {Small:n0} | {count:n0} | Ratio |\n|---|---|---|---|");
        foreach (var page in Pages)
        {
            List<double>[] times = [[], []];
            for (var turn = 0; turn < 4 * Rounds; turn++)
            {
                var began = Stopwatch.GetTimestamp();
                await http.GetByteArrayAsync(new Uri(both[turn % 2].Addresses[0], $"v1/{page}"));
                times[turn % 2].Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            }

            // The first half warms the nodes up.
            var medians = Array.ConvertAll(times, all => all.Skip(Rounds).Order().ElementAt(Rounds / 2));
            await output.WriteLineAsync(
                $"| {page} | {medians[0]:f2} ms | {medians[1]:f2} ms | {medians[1] / medians[0]:f1} |");
        }

        foreach (var cluster in both)
        {
            await SkvAsync(cluster, output, "data");
            await SkvAsync(cluster, output, "collection", "export", "orders", "--out", folder.Sub("orders.jsonl"));
            await SkvAsync(cluster, output, "entity", "export", "long", "--out", folder.Sub("long.jsonl"));
        }

        await SkvAsync(
            small, output, "collection", "import", folder.Sub("orders.jsonl"), "--collection", "copy", "--yes");
        await SkvAsync(small, output, "entity", "import", folder.Sub("long.jsonl"), "--journal", "copy", "--yes");
    }

    /// <summary>Half of the events belong to one entity, and the others to entities of five.</summary>
    private static async Task<RunningCluster> FillAsync(string directory, int count)
    {
        var cluster = await RunningCluster.StartAsync(directory, FreePorts.Blocks(1), "--nodes", "1");
        using var client = new KvClient(new KvClientOptions(cluster.Addresses) { Timeout = TimeSpan.FromMinutes(1) });
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 256 };
        await Parallel.ForAsync(
            0, count, parallel,
            async (number, stop) => await Orders.PutAsync(client, $"{number}", OrderOf(number), cancellation: stop));
        var setup = BootstrapSetup.Create().WithConfig("""
            akka.loglevel = WARNING
            akka.extensions = ["ShardedKv.Persistence.ShardedKvPersistenceProvider, ShardedKv.Persistence"]
            akka.persistence.journal.plugin = "akka.persistence.journal.sharded-kv"
            """);
        await using var application = new SystemScope(
            ActorSystem.Create("filling", setup.And(new KvPersistenceSetup(client))));
        var projections = ShardedKvPersistence.Get(application.System).Projections;
        projections.Start(new("idle", "placed", (_, _) => Task.CompletedTask));
        var entity = new JournalDriver(application.System, "long");
        foreach (var numbers in Enumerable.Range(1, count / 2).Chunk(100))
        {
            await entity.WriteTogether([.. numbers.Select(number => entity.Event(number, OrderOf(number)))]);
        }

        await Parallel.ForAsync(0, count / 10, parallel, async (id, _) =>
        {
            var one = new JournalDriver(application.System, $"order-{id}");
            await one.WriteTogether(
                [.. Enumerable.Range(1, 5).Select(number => one.Event(number, new Tagged(OrderOf(id), ["placed"])))]);
        });
        await projections.WaitAsync("idle", TimeSpan.FromMinutes(10));
        return cluster;

        Order OrderOf(int number) => new($"c{number % (count / 10)}", new string('x', 100));
    }

    /// <summary>Prints the command's time, and how much memory it and the node had at most meanwhile.</summary>
    private static async Task SkvAsync(RunningCluster cluster, TextWriter output, params string[] arguments)
    {
        using var node = Process.GetProcessById(cluster.NodeProcessId("n1"));
        using var skv = SkvProcess.Create([.. arguments, "-a", cluster.Addresses[0].Authority]);
        var (watch, before, own, served) = (Stopwatch.StartNew(), node.WorkingSet64, 0L, 0L);
        skv.Start();
        var (result, errors) = (skv.StandardOutput.ReadToEndAsync(), skv.StandardError.ReadToEndAsync());
        while (!skv.WaitForExit(50))
        {
            (own, served) = (Math.Max(own, MemoryOf(skv)), Math.Max(served, MemoryOf(node)));
        }

        await output.WriteLineAsync(
            $"skv {arguments[0]} {arguments.ElementAtOrDefault(1)}: {watch.Elapsed.TotalSeconds:f1} s, skv {own >> 20} "
            + $"MiB, the node from {before >> 20} to {served >> 20} "
            + $"MiB\n{await result}{(skv.ExitCode == 0 ? "" : await errors)}");

        static long MemoryOf(Process process)
        {
            process.Refresh();
            try
            {
                return process.WorkingSet64;
            }
            catch (InvalidOperationException)
            {
                return 0;
            }
        }
    }

    private sealed record Order(string Customer, string Note);
}
