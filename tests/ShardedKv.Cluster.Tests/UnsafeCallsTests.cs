using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.Singleton;
using Akka.Hosting;
using ShardedKv.Core.Keys;
using ShardedKv.Persistence;

namespace ShardedKv.Cluster.Tests;

/// <summary>Ordinary calls of Akka.NET that start as they always have, and are named in health.</summary>
public sealed class UnsafeCallsTests
{
    private static readonly Props Where = Props.Create<WhereActor>();

    private static readonly ClusterSingletonManagerSettings NoLease =
        new("careless", null, TimeSpan.Zero, TimeSpan.FromSeconds(1), leaseSettings: null, considerAppVersion: false);

    [Fact]
    public async Task Only_a_singleton_without_a_lease_and_a_plain_region_that_remembers_in_the_store_are_named()
    {
        await using var node = await TestMember.StartNodeAsync(akka => WithPlainRegion(
            akka.WithShardedKvFailover(TimeSpan.FromSeconds(30))
                .WithShardedKvPersistence()
                .WithSingleton<string>("ordinary", Where)
                .WithActors((system, _) => system.ActorOf(ClusterSingletonManager.Props(Where, NoLease), "careless"))
                .WithShardRegionNearStore<long>("near", (_, _, _) => _ => Where, WhereActor.Messages, Remember),
            remembers: true));

        Assert.Contains("successors: /user/careless.", await FindingAsync(node, "lease-missing"));
        Assert.Contains("messages: where.", await FindingAsync(node, "remembered-entities"));
        await TestMember.UntilAsync(
            async () => (await node.HealthAsync()).Description!.Contains("findings: lease-missing"));

        static void Remember(KvEntityOptions options) =>
            options.Settings = settings => settings.WithRememberEntities(true);
    }

    [Theory]
    [Trait("Category", "Long")]
    [InlineData(false), InlineData(true)]
    public async Task A_member_with_another_key_function_or_a_plain_region_is_named(bool isPlain)
    {
        await using var node =
            await TestMember.StartNodeAsync(akka => WithKeys(WithKeys(akka, "same", "a"), "where", "a"));
        await using var client = await node.StartClientAsync(akka => _ = isPlain
            ? WithPlainRegion(WithKeys(akka, "same", "a"), remembers: false)
            : WithKeys(WithKeys(akka, "same", "a"), "where", "b"));

        Assert.Contains("at once: where.", await FindingAsync(client, "entities-mapped-twice"));
    }

    private static AkkaConfigurationBuilder WithPlainRegion(AkkaConfigurationBuilder akka, bool remembers) =>
        akka.WithShardRegion<WhereActor>(
            "where",
            _ => Where,
            HashCodeMessageExtractor.Create(100, message => message as string),
            new ShardOptions
            {
                StateStoreMode = StateStoreMode.DData,
                RememberEntities = remembers,
                RememberEntitiesStore = RememberEntitiesStore.Eventsourced,
            });

    /// <summary>The key function throws for most IDs, as one that parses them does.</summary>
    private static AkkaConfigurationBuilder WithKeys(AkkaConfigurationBuilder akka, string typeName, string prefix)
    {
        var messages = KvEntityMessages.Create(id => Key.FromText($"{prefix}/{Guid.Parse(id)}"));
        return typeName == "same"
            ? akka.WithShardRegionNearStore<string>(typeName, _ => Where, messages)
            : akka.WithShardRegionNearStore<WhereActor>(typeName, _ => Where, messages);
    }

    private static async Task<string> FindingAsync(TestMember member, string code)
    {
        await TestMember.UntilAsync(async () => (await member.HealthAsync()).Data.ContainsKey(code));
        return (string)(await member.HealthAsync()).Data[code];
    }
}
