using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting.Tests;

public sealed class OneCallTests
{
    [Fact]
    public async Task One_call_starts_a_node_before_the_applications_actors_and_makes_it_injectable()
    {
        using var folder = new TestFolder();
        var hasRegion = false;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddShardedKv(
            "shop",
            options => options.DataDirectory = folder["data"],
            akka => akka.WithActors((_, registry) => hasRegion = registry.TryGet<ShardedKvRegion>(out var _)));
        using var host = builder.Build();
        await host.StartAsync();

        var store = host.Services.GetRequiredService<IKvStore>().WithTimeout(TimeSpan.FromMinutes(1));
        var count = await store.IncrementAsync("starts");
        await host.StopAsync();

        Assert.Equal((1, true), (count, hasRegion));
    }

    [Fact]
    public void A_second_actor_system_is_refused()
    {
        var services = new ServiceCollection().AddAkka("shop", _ => { });

        var refusal = Assert.Throws<InvalidOperationException>(() => services.AddShardedKv("shop"));

        Assert.Contains("WithShardedKv", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>If this ever changes, <c>WithShardedKv</c> can register the store's services by itself.</summary>
    [Fact]
    public void Akka_Hosting_runs_its_callback_only_after_the_services_have_been_built()
    {
        var wasCalled = false;

        using var provider = new ServiceCollection().AddAkka("shop", _ => wasCalled = true).BuildServiceProvider();

        Assert.False(wasCalled);
    }
}
