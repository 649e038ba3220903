using System.Formats.Tar;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Coordination;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using ShardedKv.Actors;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Settings;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Cluster.Tests;

public sealed class FailoverTests
{
    /// <summary>Names a file into which the first test writes its node's data, as a fixture of today's format.</summary>
    private const string FixtureVariable = "SKV_WRITE_FAILOVER_FIXTURE";

    /// <summary>Longer than the default, because tests share the machine.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(6);

    private static readonly Key Written = Key.FromText("written by the client");

    public static TheoryData<string> Fixtures => [.. Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Fixtures")).Select(path => Path.GetFileName(path))];

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_client_that_loses_the_store_stops_its_entities_and_is_replaced()
    {
        await using var node = await TestMember.StartNodeAsync(WithEntities);
        await using var client = await node.StartClientAsync(WithEntities);
        var (here, there) = ($"{node.Cluster.SelfAddress}", $"{client.Cluster.SelfAddress}");
        var id = 0;
        await TestMember.UntilAsync(async () => await WhereAsync(node, $"{++id}") == there);
        Assert.IsType<Core.Requests.Done>(await client.Store.AskAsync(new Put(Written, "book"u8.ToArray())));
        var entity = await client.System.ActorSelection($"/system/sharding/carts/*/{id}").ResolveOne(TestMember.Patience);
        var (stopped, lease) = (entity.WatchAsync(), LeaseProvider.Get(client.System).GetLease("own", KvLease.Membership.ConfigPath, "client"));
        Assert.True(await lease.Acquire());

        await ShardedKvClientNode.Get(client.System).StopAsync();
        await TestMember.UntilAsync(async () => await WhereAsync(node, $"{id}") == here);

        Assert.False(lease.CheckLease());
        await stopped.WaitAsync(TestMember.Patience);
        Assert.Equal(HealthStatus.Unhealthy, (await client.HealthAsync()).Status);
        Assert.IsType<Found>(await node.Store.AskAsync(new Get(Written)));
        var dead = Assert.Single((await ShardedKvExtension.Get(node.System).StatusAsync(TestMember.Patience)).DeadMembers!);
        Assert.Equal(there, dead.Address);
        Assert.Matches("renew.*lease", dead.Reason);
        Assert.StartsWith($"serving; a former member at {there} was declared dead at ", (await node.HealthAsync()).Description, StringComparison.Ordinal);

        await client.System.Terminate();
        if (Environment.GetEnvironmentVariable(FixtureVariable) is { } path)
        {
            await node.System.Terminate();
            await using var packed = new GZipStream(File.Create(path), CompressionLevel.SmallestSize);
            await TarFile.CreateFromDirectoryAsync(node.DataDirectory, packed, includeBaseDirectory: false);
        }
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_member_that_has_left_accuses_nobody_of_having_died()
    {
        await using var node = await TestMember.StartNodeAsync(akka => akka.WithShardedKvFailover(Timeout));
        await using var client = await node.StartClientAsync(akka => akka.WithShardedKvFailover(Timeout));
        var member = Actors.Failover.SystemMember.Get(client.System);
        await TestMember.UntilAsync(() => Task.FromResult(HasFellows()));

        await client.Cluster.LeaveAsync().WaitAsync(TestMember.Patience);

        await TestMember.UntilAsync(() => Task.FromResult(!HasFellows()));

        bool HasFellows() => Enumerable.Cast<object>(member.Fellows).Any();
    }

    [Trait("Category", "Long")]
    [Fact]
    public async Task A_member_that_an_operator_downs_cannot_write_once_its_successor_has_read()
    {
        await using var node = await TestMember.StartNodeAsync(akka => akka.WithShardedKvFailover(Timeout));
        await using var client = await node.StartClientAsync(akka => akka.WithShardedKvFailover(Timeout));

        node.Cluster.Down(client.Cluster.SelfAddress);
        var lease = LeaseProvider.Get(node.System).GetLease("own", KvLease.Membership.ConfigPath, "node");
        Assert.True(await lease.Acquire());

        Assert.IsType<NotFound>(await node.Store.AskAsync(new Get(Written), TestMember.Patience));
        Assert.IsNotType<Core.Requests.Done>(await client.Store.AskAsync(new Put(Written, "late"u8.ToArray())));
        Assert.IsType<NotFound>(await node.Store.AskAsync(new Get(Written), TestMember.Patience));
    }

    /// <summary>A region does so when a coordinator that has not heard of the removal names a shard's old home.
    /// </summary>
    [Trait("Category", "Long")]
    [Fact]
    public async Task Whoever_watches_a_region_after_its_member_was_removed_is_told_that_it_has_ended()
    {
        const string Patient = """
            akka.remote {
              watch-failure-detector.acceptable-heartbeat-pause = 10m
              dot-netty.tcp.connection-timeout = 10m
              handshake-timeout = 10m
              retry-gate-closed-for = 100ms
            }
            """;
        await using var node =
            await TestMember.StartNodeAsync(akka => WithEntities(akka.AddHocon(Patient, HoconAddMode.Prepend)));
        await using var client = await node.StartClientAsync(WithEntities);
        var path = $"{client.Cluster.SelfAddress}/system/sharding/carts";
        var region = await node.System.ActorSelection(path).ResolveOne(TestMember.Patience);

        ((ExtendedActorSystem)client.System).Abort();
        await client.System.WhenTerminated.WaitAsync(TestMember.Patience);

        // Like a paused process, the port takes connections and never answers. A refusal would end the watch.
        using var paused = new TcpListener(IPAddress.Loopback, region.Path.Address.Port!.Value);
        paused.Start();
        node.Cluster.Down(region.Path.Address);
        await TestMember.UntilAsync(() => Task.FromResult(node.Cluster.State.Members.Count == 1));

        // The pause lets Akka.NET finish its own report of the removal, which would end the watch too.
        await Task.Delay(TimeSpan.FromSeconds(1));
        using var inbox = Inbox.Create(node.System);
        inbox.Watch(region);
        var ended = Assert.IsType<Terminated>(await inbox.ReceiveAsync(TestMember.Patience / 2));
        Assert.Equal(region, ended.ActorRef);
    }

    [Fact]
    public async Task A_client_serves_again_after_its_region_was_restarted()
    {
        await using var node = await TestMember.StartNodeAsync(akka => akka.WithShardedKvFailover(Timeout));
        await using var client = await node.StartClientAsync(akka => akka.WithShardedKvFailover(Timeout));
        var region = (IInternalActorRef)ShardedKvClientNode.Get(client.System).Region;

        region.Suspend();
        region.Restart(new InvalidOperationException("The test restarts the region."));

        var put = new RegionRequest(new Put(Written, "book"u8.ToArray()), TestMember.Patience / 2);
        Assert.IsType<Core.Requests.Done>(await region.Ask<KvReply>(put, TestMember.Patience));
    }

    [Theory]
    [MemberData(nameof(Fixtures))]
    public async Task Stored_verdicts_and_writes_of_members_open(string fixture)
    {
        await using var node = await TestMember.StartNodeAsync(akka => akka.WithShardedKvFailover(Timeout), folder =>
        {
            using var packed = new GZipStream(File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Fixtures", fixture)), CompressionMode.Decompress);
            TarFile.ExtractToDirectory(packed, folder, overwriteFiles: false);
        });

        var dead = Assert.Single((await ShardedKvExtension.Get(node.System).StatusAsync(TestMember.Patience)).DeadMembers!);
        Assert.StartsWith("akka.tcp://shop@127.0.0.1:", dead.Address, StringComparison.Ordinal);
        Assert.Equal("book"u8.ToArray(), Assert.IsType<Found>(await node.Store.AskAsync(new Get(Written), TestMember.Patience)).Value.ToArray());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Sharding_keeps_the_membership_lease_whichever_call_comes_first(bool isLeaseFirst)
    {
        await using var node = await TestMember.StartNodeAsync(akka => _ = isLeaseFirst
            ? akka.WithShardedKvLease().WithShardedKvFailover(Timeout)
            : akka.WithShardedKvFailover(Timeout).WithShardedKvLease());

        Assert.Equal(KvLease.Membership.ConfigPath, ClusterShardingSettings.Create(node.System).LeaseSettings.LeaseImplementation);
        Assert.True(await LeaseProvider.Get(node.System).GetLease("report", KvLease.Lock.ConfigPath, "node").Acquire());
    }

    [Fact]
    public async Task A_timeout_that_is_too_short_stops_the_start()
    {
        var failure = await Assert.ThrowsAsync<SettingsException>(
            () => TestMember.StartNodeAsync(akka => akka.WithShardedKvFailover(TimeSpan.FromMilliseconds(300))));

        Assert.Contains("sharded-kv.failover.timeout", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("local", "Call WithClustering")]
    [InlineData("cluster", "Call WithShardedKv or WithShardedKvClient")]
    public async Task An_application_that_lacks_a_part_does_not_start(string provider, string remedy)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogging().AddAkka("shop", akka => akka.WithShardedKvFailover().AddHocon(
            $"akka {{ loglevel = OFF, actor.provider = {provider}, remote.dot-netty.tcp {{ hostname = 127.0.0.1, port = 0 }} }}",
            HoconAddMode.Prepend));
        using var host = builder.Build();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains(remedy, failure.Message, StringComparison.Ordinal);
    }

    private static void WithEntities(AkkaConfigurationBuilder akka) => akka.WithShardedKvFailover(Timeout).WithShardRegion<WhereActor>(
        "carts",
        _ => Props.Create<WhereActor>(),
        HashCodeMessageExtractor.Create(100, message => message as string),
        new ShardOptions { StateStoreMode = StateStoreMode.DData });

    private static async Task<string?> WhereAsync(TestMember member, string id)
    {
        try
        {
            return await member.Actor<WhereActor>().Ask<string>(id, TimeSpan.FromSeconds(1));
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
