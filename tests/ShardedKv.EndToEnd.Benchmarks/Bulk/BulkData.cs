using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Actors;
using ShardedKv.Cli.Bench;
using ShardedKv.Core.Operations;
using ShardedKv.EndToEnd.Benchmarks.Growth;
using ShardedKv.Hosting;
using ShardedKv.Persistence;
using Shop.Orders;

namespace ShardedKv.EndToEnd.Benchmarks.Bulk;

/// <summary>The data of <see cref="BulkMeasurement"/>, as a backup and as an export of a single node.</summary>
/// <param name="Bytes">The size of its keys and values.</param>
internal sealed record BulkData(BulkKind Kind, string Folder, long Bytes)
{
    public const int SmallValueBytes = 256;

    private const int LargeValueBytes = 16 * 1024;
    private const int EventsOfOrder = 20;

    /// <summary>About what one of the shop's events takes in the journal, with its entries in the indexes.</summary>
    private const int EventBytes = 250;

    public string Backup => Path.Combine(Folder, "backup");

    /// <summary>The file for <c>skv import</c>. A journal has none, because its keys cannot be imported.</summary>
    public string Export => Path.Combine(Folder, "export.jsonl");

    public static async Task<BulkData> CreateAsync(BulkKind kind, int megabytes, bool needsExport, string folder)
    {
        var data = new BulkData(kind, folder, megabytes * 1_000_000L);
        var node = Path.Combine(folder, "node");
        if (kind == BulkKind.Events)
        {
            await data.PersistEventsAsync(node);
            data = data with { Bytes = new DirectoryInfo(data.Backup).EnumerateFiles().Sum(file => file.Length) };
        }
        else
        {
            await data.PutValuesAsync(node, needsExport);
        }

        Directory.Delete(node, recursive: true);
        return data;
    }

    /// <summary>Random keys for small values. They overwrite the data if that has small values too.</summary>
    public string[] KeysForClients(int count) => [.. Enumerable.Range(0, count).Select(_ =>
        $"{(Kind == BulkKind.Small ? "bench" : "other")}-{Random.Shared.Next(KeysOf(SmallValueBytes)):d10}")];

    public override string ToString() => $"{Kind}, {Bytes / 1_000_000} MB";

    private int KeysOf(int valueBytes) => (int)(Bytes / (BenchKey.Bytes + valueBytes));

    private async Task PutValuesAsync(string directory, bool needsExport)
    {
        var valueBytes = Kind == BulkKind.Small ? SmallValueBytes : LargeValueBytes;
        using var node = new SkvStore("source", KeysOf(valueBytes), 1, directory, SkvProcess.Program, "")
        {
            ValueBytes = valueBytes,
        };
        await node.StartAsync();
        await node.LoadAsync();
        await node.RunSkvAsync("backup", "--out", Backup);
        if (needsExport)
        {
            await node.RunSkvAsync("export", "-o", Export);
        }
    }

    private async Task PersistEventsAsync(string directory)
    {
        using var host = new HostBuilder().ConfigureServices(services => services.AddAkka("source", akka => akka
            .AddHocon("akka.loglevel = WARNING", HoconAddMode.Prepend)
            .WithShardedKv(options => (options.DataDirectory, options.Bootstrap) = (directory, KvBootstrap.Alone))
            .WithShardedKvPersistence())).Build();
        await host.StartAsync();
        var system = host.Services.GetRequiredService<ActorSystem>();
        var atOnce = new ParallelOptions { MaxDegreeOfParallelism = 200 };
        await Parallel.ForAsync(0, (int)(Bytes / EventBytes / EventsOfOrder), atOnce, async (_, cancellation) =>
        {
            var order = system.ActorOf(Props.Create(() => new WholeOrder(Guid.NewGuid().ToString("n"))));
            await order.Ask<int>(EventsOfOrder, TimeSpan.FromMinutes(1), cancellation);
            system.Stop(order);
        });
        await ShardedKvExtension.Get(system).Operator.BackUpAsync(new BackupOptions { Directory = Backup });
        await host.StopAsync();
    }

    /// <summary>Persists the events of one of the shop's orders in one write.</summary>
    private sealed class WholeOrder : ReceivePersistentActor
    {
        public WholeOrder(string id)
        {
            PersistenceId = OrderActor.PersistenceIdOf(id);
            Command<int>(count =>
            {
                var billing = new Billing(id, $"customer-{Random.Shared.Next(100_000)}", DateTimeOffset.UtcNow);
                var items = Enumerable.Range(1, count - 1)
                    .Select(line => new ItemOrdered($"line-{line}", $"product-{Random.Shared.Next(10_000)}"))
                    .Select(item => new Tagged(item, [OrderActor.SalesTag]));
                PersistAll(items.Append(new Tagged(billing, [OrderActor.BillingTag])).ToList(), _ => { });
                DeferAsync(count, _ => Sender.Tell(count));
            });
        }

        public override string PersistenceId { get; }

        public override Recovery Recovery => Recovery.None;
    }
}
