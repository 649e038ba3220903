using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Hosting;
using ShardedKv.Persistence;
using ShardedKv.TestKit;

namespace ShardedKv.Cluster.Tests;

public sealed record Sale(string Till, string Product);

/// <summary>An application with sharded persistent actors, a projection into a collection, and reminders.</summary>
internal static class GuestApplication
{
    public static readonly KvIndex<Sale, string> ByProduct = new("product", sale => sale.Product);
    public static readonly KvCollection<Sale> Sales = new("sales", ByProduct);

    public static AkkaConfigurationBuilder WithTills(
        this AkkaConfigurationBuilder akka, Action<KvEntityOptions>? configure = null) => akka
        .WithShardedKvPersistence()
        .WithCollection(Sales)
        .WithProjection(new KvProjection("sales", "sales", async (stored, transaction) =>
            await Sales.PutAsync(transaction, $"{stored.PersistenceId}/{stored.SequenceNr}", (Sale)stored.Event)))
        .WithShardRegionNearStore<Till>(
            "tills",
            (_, _, _) => id => Props.Create(() => new Till(id)),
            system => KvEntityMessages.Create(
                id => ShardedKvPersistence.Get(system).KeyOf($"till-{id}"), message => (message as Sale)?.Till),
            configure)
        .WithReminders<Till>("tills");

    /// <summary>Starts it with the settings of a production cluster, and a test's node in their place.</summary>
    public static async Task<IHost> StartAloneAsync(string dataDirectory, bool isClient = false, string hocon = "")
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        var others = KvBootstrap.FromCluster(nodes: 3);
        builder.Services.AddAkka("shop", akka =>
        {
            akka.AddHocon($"akka {{ loglevel = ERROR, stdout-loglevel = OFF }}\n{hocon}", HoconAddMode.Prepend)
                .WithRemoting("127.0.0.1", port: 9)
                .WithClustering(new() { SeedNodes = ["akka.tcp://shop@127.0.0.1:1"], MinimumNumberOfMembers = 3 });
            _ = isClient ? akka.WithShardedKvClient(others)
                : akka.WithShardedKv(new ShardedKvOptions { Bootstrap = others, DataDirectory = dataDirectory });
            akka.WithShardedKvFailover().WithTills();
        });
        builder.Services.AddShardedKvStore().AddShardedKvTestNode();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    public static Task<long> SellAsync(ActorSystem system, string till, string product) =>
        ActorRegistry.For(system).Get<Till>().Ask<long>(new Sale(till, product), TestMember.Patience);

    public static Task UntilSoldAsync(KvStore store, string product) =>
        TestMember.UntilAsync(async () => await Sales.FindAsync(store, ByProduct.Is(product)).AnyAsync());

    public sealed class Till : ReceivePersistentActor
    {
        public Till(string id)
        {
            PersistenceId = $"till-{id}";
            Recover<Sale>(_ => { });
            Command<Sale>(sale => Persist(new Tagged(sale, ["sales"]), _ => Sender.Tell(LastSequenceNr)));
        }

        public override string PersistenceId { get; }
    }
}
