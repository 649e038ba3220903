using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Remote;
using ShardedKv.Actors;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cluster.Tests;

public sealed class LockLeaseTests
{
    [Fact]
    public async Task A_lease_has_one_holder_even_among_processes_with_one_owner_name()
    {
        await using var node = await TestMember.StartNodeAsync(akka => WithTimes(akka, "60s", "3s"));
        await using var client = await node.StartClientAsync(akka => WithTimes(akka, "60s", "3s"));
        var (first, second) = (LeaseOf(node, "report"), LeaseOf(client, "report"));

        Assert.True(await first.Acquire());
        Assert.True(await first.Acquire());
        Assert.False(await second.Acquire());
        Assert.Equal((true, false), (first.CheckLease(), second.CheckLease()));

        Assert.True(await first.Release());
        Assert.True(await second.Acquire());
        Assert.False(await first.Acquire());
        Assert.Equal((false, true), (first.CheckLease(), second.CheckLease()));
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_holder_that_loses_the_store_is_told_before_the_lease_passes_on()
    {
        await using var node = await TestMember.StartNodeAsync(akka => WithTimes(akka, "60s", "3s"));
        await using var client = await node.StartClientAsync(akka => WithTimes(akka, "5s", "500ms"));
        var (first, second, lost) = (LeaseOf(client, "report"), LeaseOf(node, "report"), new TaskCompletionSource<Exception>());
        Assert.True(await first.Acquire(lost.SetResult));

        await ShardedKvClientNode.Get(client.System).StopAsync();
        await TestMember.UntilAsync(second.Acquire);

        Assert.True(lost.Task.IsCompleted);
        Assert.IsType<LeaseException>(await lost.Task);
        Assert.False(first.CheckLease());
        await Assert.ThrowsAsync<LeaseException>(first.Acquire);
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task Thousands_of_leases_are_renewed_in_few_log_entries()
    {
        await using var node = await TestMember.StartNodeAsync(akka => WithTimes(akka, "60s", "2s"));
        var leases = Enumerable.Range(0, 3_000).Select(number => LeaseOf(node, $"shard-{number}")).ToArray();
        foreach (var some in leases.Chunk(250))
        {
            Assert.All(await Task.WhenAll(some.Select(lease => lease.Acquire())), Assert.True);
        }

        var (before, began) = (await EntriesAsync(), TimeProvider.System.GetTimestamp());
        await Task.Delay(TimeSpan.FromSeconds(2));
        await TestMember.UntilAsync(async () => (await Task.WhenAll(leases.Select(ExpiresInAsync)))
            .All(left => left > TimeSpan.FromSeconds(61) - TimeProvider.System.GetElapsedTime(began)));

        var renewals = leases.Length * Math.Ceiling(TimeProvider.System.GetElapsedTime(began) / TimeSpan.FromSeconds(2));
        Assert.InRange(await EntriesAsync() - before, 1, renewals / 5);
        Assert.All(leases, lease => Assert.True(lease.CheckLease()));

        async Task<long> EntriesAsync() =>
            (await ShardedKvExtension.Get(node.System).StatusAsync(TestMember.Patience)).Groups[1].Replicas[0].Commit ?? 0;

        async Task<TimeSpan> ExpiresInAsync(Lease lease) =>
            (await node.Store.AskAsync(new GetLock(Key.FromText($"akka/lease/{lease.Settings.LeaseName}"))) as LockTaken)?.ExpiresIn ?? default;
    }

    [Fact]
    public async Task Shards_and_singletons_take_their_leases_from_the_store()
    {
        await using var node = await TestMember.StartNodeAsync(akka => akka
            .WithShardedKvLease()
            .WithShardRegionNearStore<Entity>("carts", _ => Props.Create<WhereActor>(), WhereActor.Messages)
            .WithSingleton<WhereActor>("till", Props.Create<WhereActor>(), new ClusterSingletonOptions { LeaseImplementation = KvLease.Lock }));

        await node.Actor<Entity>().Ask<string>("17", TestMember.Patience);
        await node.Actor<WhereActor>().Ask<string>("", TestMember.Patience);

        var shard = ShardedKvExtension.Get(node.System).Placement.Find(Key.FromText("17"))!.Shard.Value;
        Assert.IsType<LockTaken>(await node.Store.AskAsync(new GetLock(Key.FromText($"akka/lease/shop-shard-carts-{shard}"))));
        Assert.IsType<LockTaken>(await node.Store.AskAsync(new GetLock(Key.FromText("akka/lease/shop-singleton-akka://shop/user/till"))));
    }

    /// <summary>The member without the store is made unreachable by shutting its transport down.</summary>
    [Trait("Category", "Long")]
    [Fact]
    public async Task The_split_brain_resolver_takes_the_lease_before_it_downs_the_other_side()
    {
        const string Resolver = """
            akka.cluster.downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
            akka.cluster.split-brain-resolver {
              active-strategy = lease-majority
              stable-after = 2s
              down-all-when-unstable = off
              lease-majority { acquire-lease-delay-for-minority = 0s, release-after = 100s }
            }
            """;
        await using var node = await TestMember.StartNodeAsync(WithResolver);
        await using var client = await node.StartClientAsync(WithResolver);
        await TestMember.UntilAsync(() => Task.FromResult(node.Cluster.State.Members.Count == 2));

        await ShardedKvClientNode.Get(client.System).StopAsync();
        await ((IRemoteActorRefProvider)((ExtendedActorSystem)client.System).Provider).Transport.Shutdown();
        await TestMember.UntilAsync(() => Task.FromResult(node.Cluster.State.Members.Count == 1));

        Assert.Equal(Akka.Cluster.MemberStatus.Up, node.Cluster.SelfMember.Status);
        Assert.IsType<LockTaken>(await node.Store.AskAsync(new GetLock(Key.FromText("akka/lease/shop-akka-sbr"))));
        await client.System.Terminate();

        static void WithResolver(AkkaConfigurationBuilder akka) =>
            akka.WithShardedKvLease().AddHocon(Resolver, HoconAddMode.Prepend);
    }

    private static Lease LeaseOf(TestMember member, string name) =>
        LeaseProvider.Get(member.System).GetLease(name, KvLease.Lock.ConfigPath, ownerName: "the same address");

    private static void WithTimes(AkkaConfigurationBuilder akka, string timeout, string interval) => akka.WithShardedKvLease().AddHocon(
        $"{KvLease.Lock.ConfigPath} {{ heartbeat-timeout = {timeout}, heartbeat-interval = {interval}, lease-operation-timeout = 30s }}",
        HoconAddMode.Prepend);

    private sealed class Entity;
}
