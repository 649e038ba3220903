using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Client;
using ShardedKv.Persistence;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Smoke.Tests;

/// <summary>Uses the packages together, as an application does. Each package's own project tests its details.</summary>
public sealed class ApplicationTests(ThreeApplications applications) : IClassFixture<ThreeApplications>
{
    private static readonly TimeSpan Patience = ThreeApplications.Patience;

    [Fact]
    public async Task A_transaction_at_one_node_is_read_at_the_others()
    {
        await applications.StoreOf(0).PutAsync("account/ann", 100);

        await applications.StoreOf(1).TransactAsync(async transaction =>
        {
            transaction.Put("account/ann", await transaction.GetAsync<int>("account/ann") - 30);
            transaction.Put("account/bob", 30);
        });

        Assert.Equal(70, await applications.StoreOf(2).GetAsync<int>("account/ann"));
        Assert.Equal(30, await applications.StoreOf(0).GetAsync<int>("account/bob"));
    }

    [Fact]
    public async Task A_projection_counts_the_events_of_sharded_persistent_actors()
    {
        await AddAsync(application: 0, "ann", "book");
        await AddAsync(application: 1, "bob", "book");
        var products = await AddAsync(application: 2, "ann", "pen");

        await ShardedKvPersistence.Get(applications.SystemOf(0)).Projections.WaitAsync("sales", Patience);

        Assert.Equal("book, pen", products);
        Assert.Equal(2, await applications.StoreOf(0).GetAsync<int>("sales/book"));
        Assert.Equal(1, await applications.StoreOf(0).GetAsync<int>("sales/pen"));
    }

    [Fact]
    public async Task The_HTTP_client_shares_its_keys_with_the_applications()
    {
        using var client = new KvClient(new KvClientOptions([applications.AddressOf(0)]) { Timeout = Patience });
        await applications.StoreOf(1).PutAsync("visits", 41);

        Assert.Equal(42, await client.IncrementAsync("visits"));
        Assert.Equal(42, await applications.StoreOf(2).GetAsync<int>("visits"));
    }

    [Fact]
    public async Task The_command_line_reads_what_an_application_has_written()
    {
        await applications.StoreOf(0).PutAsync("greeting", "hello");

        var (code, output, error) = await SkvProcess.RunAsync(
            Patience, "get", "greeting", "--timeout", "60s", "--address", $"{applications.AddressOf(1)}");

        Assert.Equal((0, "hello", ""), (code, output, error));
    }

    [Fact]
    public async Task The_distributed_cache_is_the_same_in_every_application()
    {
        await CacheOf(0).SetStringAsync("session", "ann");

        Assert.Equal("ann", await CacheOf(2).GetStringAsync("session"));
    }

    private IDistributedCache CacheOf(int application) =>
        applications.ServicesOf(application).GetRequiredService<IDistributedCache>();

    /// <summary>Akka.Cluster.Sharding can lose a message while it moves a cart, so this repeats it.</summary>
    private async Task<string> AddAsync(int application, string cart, string product)
    {
        var carts = ActorRegistry.For(applications.SystemOf(application)).Get<Cart>();
        using var patience = new CancellationTokenSource(Patience);
        while (true)
        {
            try
            {
                return await carts.Ask<string>(new ShardingEnvelope(cart, product), TimeSpan.FromSeconds(5));
            }
            catch (AskTimeoutException) when (!patience.IsCancellationRequested)
            {
            }
        }
    }
}
