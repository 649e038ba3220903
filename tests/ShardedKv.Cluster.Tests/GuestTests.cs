using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using ShardedKv.Actors;
using ShardedKv.Persistence;

namespace ShardedKv.Cluster.Tests;

/// <summary>A whole application, in a test and with settings of Akka.NET that concern the store.</summary>
public sealed class GuestTests
{
    private static readonly string RealData = Path.Combine(Path.GetTempPath(), $"skv-real-{Guid.NewGuid():n}");

    [Theory]
    [InlineData(false, ""), InlineData(true, ""), InlineData(false, "akka.actor.serialize-messages = on")]
    public async Task A_test_runs_the_application_on_a_node_of_its_own_and_leaves_nothing(bool isClient, string hocon)
    {
        string folder;
        using (var host = await GuestApplication.StartAloneAsync(RealData, isClient, hocon))
        {
            var system = host.Services.GetRequiredService<ActorSystem>();
            folder = ShardedKvExtension.Get(system).Settings.DataDirectory;

            Assert.Equal(1, await GuestApplication.SellAsync(system, "1", "book"));
            await KvReminders.Get(system, "tills").SetAsync("a", new Sale("2", "pen"), KvSchedule.After(default));

            await GuestApplication.UntilSoldAsync(host.Services.GetRequiredService<KvStore>(), "book");
            await GuestApplication.UntilSoldAsync(host.Services.GetRequiredService<KvStore>(), "pen");
            Assert.True(Directory.Exists(folder));
            await host.StopAsync();
        }

        Assert.False(Directory.Exists(folder));
        Assert.False(Directory.Exists(RealData));
    }

    [Fact]
    public async Task The_store_remembers_entities()
    {
        await using var node =
            await TestMember.StartNodeAsync(akka => akka.WithTills(options => options.RememberEntities = true));

        await GuestApplication.SellAsync(node.System, "1", "book");

        var ids = await ShardedKvPersistence.Get(node.System).ReadJournal.CurrentPersistenceIds()
            .RunWith(Sink.Seq<string>(), node.System.Materializer());
        Assert.Contains(ids, id => id.StartsWith("/sharding/tillsShard/", StringComparison.Ordinal));
    }
}
