using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Actors;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Links;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Raft;

namespace ShardedKv.Hosting.Tests;

/// <summary>The cluster as an application's own service operates it.</summary>
public sealed class HostedOperatorTests
{
    private static readonly GroupId Joined = new(3);
    private static readonly NodeName Fourth = new("n4");

    [Fact]
    public async Task A_service_adds_a_group_moves_a_shard_to_it_drains_a_node_and_sees_what_was_decided()
    {
        using var folder = new TestFolder();
        var network = new LinkNetwork();
        await using var first = await TestHost.StartNodeAsync(network, folder, 1);
        await using var second = await TestHost.StartNodeAsync(network, folder, 2);
        await using var third = await TestHost.StartNodeAsync(network, folder, 3);
        await Task.WhenAll(first.HealthyAsync(), second.HealthyAsync(), third.HealthyAsync());
        await using var fourth = await TestHost.StartNodeAsync(network, folder, 4);
        await fourth.HealthyAsync();
        var (cluster, other) = (OperatorOf(first), OperatorOf(second));

        var join = new Join([[Fourth, new NodeName("n1"), new NodeName("n2")]]);
        var joined = Assert.IsType<OperationAnswer.Done>(await cluster.ChangeAsync(RequestId.FromText("join"), join, TestHost.Patience));
        var before = await RecordOf(other);
        var shard = before.ConfigurationOf(joined.Number)!.Shards.First(assigned => assigned.Group != Joined).Shard;
        var move = RequestId.FromText("move");
        var moved = Assert.IsType<OperationAnswer.Done>(await other.ChangeAsync(move, new Move(shard, Joined), TestHost.Patience));
        Assert.IsType<OperationAnswer.Done>(await cluster.ChangeAsync(RequestId.FromText("drain"), new Drain([Fourth]), TestHost.Patience));
        var after = await RecordOf(cluster);

        Assert.Equal("n4, n1, n2", string.Join(", ", before.Groups[Joined]));
        Assert.Equal(joined, await other.ChangeAsync(RequestId.FromText("join"), join, TestHost.Patience));
        Assert.IsType<OperationAnswer.OtherOperation>(await other.ChangeAsync(move, new Move(shard, new GroupId(1)), TestHost.Patience));
        Assert.Equal(Joined, after.ConfigurationOf(moved.Number)!.Shards.Single(assigned => assigned.Shard == shard).Group);
        Assert.Equal(new OperationDone(moved.Number), after.OperationOf(move)!.Outcome);
        Assert.DoesNotContain(Fourth, after.Groups.Values.SelectMany(nodes => nodes));
        Assert.Contains((await cluster.StatusAsync(TimeSpan.FromSeconds(1))).Nodes, node => node is { Name: "n4", IsDrained: true });
    }

    [Fact]
    public async Task An_operation_with_a_list_that_was_never_set_is_refused_and_the_node_goes_on()
    {
        using var folder = new TestFolder();
        await using var host = await StartAloneAsync(folder);
        await host.HealthyAsync();
        var cluster = OperatorOf(host);

        foreach (var operation in (OperationBody[])[new Join(default), new Join([default]), new Join([[default]]), new Leave(default), new Drain(default), new Drain([default])])
        {
            await Assert.ThrowsAsync<ArgumentException>("operation", () => cluster.ChangeAsync(new RequestId(Guid.NewGuid()), operation, TestHost.Patience));
        }

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("wait", () => cluster.StatusAsync(TimeSpan.FromMilliseconds(-1)));
        Assert.IsType<OperationAnswer.Refused>(await cluster.ChangeAsync(new RequestId(Guid.NewGuid()), new Leave([]), TestHost.Patience));
    }

    [Fact]
    public async Task A_service_that_starts_before_the_actor_system_has_its_operation_done_once_the_node_serves()
    {
        using var folder = new TestFolder();
        await using var host = await TestHost.StartAsync(
            akka => akka.WithShardedKv(options => (options.NodeName, options.DataDirectory) = ("n1", folder["data"])),
            services => services.AddShardedKvStore().Insert(0, ServiceDescriptor.Singleton<IHostedService, Grower>()));

        var grown = await host.Services.GetServices<IHostedService>().OfType<Grower>().Single().Grown!;

        var record = await RecordOf(OperatorOf(host));
        Assert.Equal(new OperationAnswer.Done(record.LastConfiguration().Number), grown);
    }

    [Fact]
    public async Task A_node_that_has_ended_says_so_at_once()
    {
        using var folder = new TestFolder();
        await using var host = await StartAloneAsync(folder);
        var cluster = OperatorOf(host);
        await cluster.StatusAsync(TimeSpan.FromSeconds(1));
        await ShardedKvExtension.Get(host.System).StopAsync();

        var status = await Assert.ThrowsAsync<TimeoutException>(() => cluster.StatusAsync(TestHost.Patience));
        var change = await cluster.ChangeAsync(new RequestId(Guid.NewGuid()), new JoinAuto(1, 1), TestHost.Patience);
        var record = await cluster.RecordAsync(TestHost.Patience);

        Assert.StartsWith("the node has stopped: ", status.Message, StringComparison.Ordinal);
        Assert.Equal(new OperationAnswer.Unknown(status.Message), change);
        Assert.Equal(new RecordAnswer.NotConfirmed(status.Message), record);
        Assert.Null(await cluster.KnownRecordAsync());
    }

    [Fact]
    public async Task Without_a_node_every_answer_has_the_remedy()
    {
        await using var host = await TestHost.StartAsync(_ => { }, services => services.AddShardedKvStore());
        var (cluster, moment) = (OperatorOf(host), TimeSpan.FromMilliseconds(50));

        var status = await Assert.ThrowsAsync<TimeoutException>(() => cluster.StatusAsync(moment));

        Assert.Contains("call WithShardedKv in AddAkka", status.Message, StringComparison.Ordinal);
        Assert.Equal(new OperationAnswer.Unknown(status.Message), await cluster.ChangeAsync(new RequestId(Guid.NewGuid()), new JoinAuto(1, 1), moment));
        Assert.Equal(new RecordAnswer.NotConfirmed(status.Message), await cluster.RecordAsync(moment));
        Assert.Null(await cluster.KnownRecordAsync());
    }

    [Fact]
    public async Task A_client_of_the_store_is_told_where_its_cluster_is_operated()
    {
        await using var host = await TestHost.StartAsync(
            akka => akka.AddSetup(new LinkNetwork().NodeSetup("web:1")).WithShardedKvClient(KvBootstrap.Nodes("n1@n1:1")), services => services.AddShardedKvStore());

        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => OperatorOf(host).StatusAsync(TestHost.Patience));

        Assert.Contains("an application that hosts a node, or over HTTP", refused.Message, StringComparison.Ordinal);
    }

    private static Task<TestHost> StartAloneAsync(TestFolder folder) =>
        TestHost.StartAsync(akka => akka.WithShardedKv(options => options.DataDirectory = folder["data"]), services => services.AddShardedKvStore());

    private static IClusterOperator OperatorOf(TestHost host) => host.Services.GetRequiredService<IClusterOperator>();

    private static async Task<ClusterRecord> RecordOf(IClusterOperator cluster) =>
        Assert.IsType<RecordAnswer.Confirmed>(await cluster.RecordAsync(TestHost.Patience)).Record;

    private sealed class Grower(IClusterOperator cluster) : IHostedService
    {
        public Task<OperationAnswer>? Grown { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken)
        {
            Grown = cluster.ChangeAsync(RequestId.FromText("grow"), new Join([[new NodeName("n1")]]), TestHost.Patience);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
