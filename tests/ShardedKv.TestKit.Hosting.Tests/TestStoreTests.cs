using Akka.Actor;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv;
using ShardedKv.Actors;
using ShardedKv.Hosting;
using ShardedKv.Persistence;
using ShardedKv.TestKit;

namespace Shop.Tests;

/// <summary>An application's unchanged registrations, on a store that each test has for itself.</summary>
public abstract class TestStoreTests : Akka.Hosting.TestKit.TestKit
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly KvIndex<Sale, string> ByProduct = new("product", sale => sale.Product);
    private static readonly KvCollection<Sale> Sales = new("sales", ByProduct);

    [Fact]
    public async Task Every_test_begins_without_events_and_an_actor_recovers_its_own()
    {
        Assert.Equal(1L, await ActorRegistry.Get<Till>().Ask<long>(new Sale("book"), Patience));
        await ActorRegistry.Get<Till>().GracefulStop(Patience);

        Assert.Equal(2L, await Sys.ActorOf(Props.Create(() => new Till())).Ask<long>(new Sale("pen"), Patience));
        Assert.False(Sys.HasExtension<ShardedKvExtension>());
    }

    [Fact]
    public async Task A_reminder_reaches_an_actor_whose_event_a_projection_puts_into_a_collection()
    {
        var store = Host.Services.GetRequiredService<KvStore>();

        await KvReminders.Get(Sys, "till").SetAsync("sell", new Sale("lamp"), KvSchedule.After(TimeSpan.Zero));

        await AwaitAssertAsync(
            async () => Assert.Single(await Sales.FindAsync(store, ByProduct.Is("lamp")).ToListAsync()), Patience);
    }

    [Fact]
    public void A_call_after_the_application_has_added_its_node_names_the_right_order()
    {
        var late = new AkkaConfigurationBuilder(new ServiceCollection(), "shop").WithShardedKv();

        var refusal = Assert.Throws<InvalidOperationException>(() => late.WithShardedKvTestStore());

        Assert.Contains("before the code that calls WithShardedKv", refusal.Message, StringComparison.Ordinal);
    }

    protected override void ConfigureServices(HostBuilderContext context, IServiceCollection services) =>
        services.AddShardedKvStore();

    protected override void ConfigureAkka(AkkaConfigurationBuilder builder, IServiceProvider provider) =>
        AddApplication(builder.WithShardedKvTestStore());

    private static void AddApplication(AkkaConfigurationBuilder akka) => akka
        .WithShardedKv()
        .WithShardedKvPersistence()
        .WithCollection(Sales)
        .WithProjection(new KvProjection("sales", "sales", async (envelope, transaction) =>
            await Sales.PutAsync(transaction, $"{envelope.SequenceNr}", (Sale)envelope.Event)))
        .WithActors((system, registry) => registry.Register<Till>(system.ActorOf(Props.Create(() => new Till()))))
        .WithReminders<Till>("till");

    /// <summary>The two classes run in parallel, with the same persistence ID.</summary>
    public sealed class One : TestStoreTests;

    public sealed class Other : TestStoreTests;

    private sealed record Sale(string Product);

    private sealed class Till : ReceivePersistentActor
    {
        public Till() => Command<Sale>(sale => Persist(new Tagged(sale, ["sales"]), _ => Sender.Tell(LastSequenceNr)));

        public override string PersistenceId => "till";
    }
}
