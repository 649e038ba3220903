using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using ShardedKv.Actors;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Regions;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Hosting.Tests;

/// <summary>What an application sees of a node that is not ready yet.</summary>
public sealed class WaitingTests : IDisposable
{
    private const string Reason = "waiting for the other bootstrap nodes; this node cannot reach n2 at n2:1, n3 at n3:1 "
        + "(if the cluster has other nodes by now, name one in sharded-kv.bootstrap.nodes or in discovery)";

    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(200);
    private static readonly Key Owner = Key.FromText("owner");
    private static readonly Put Write = new(Owner, "dave"u8.ToArray());
    private static readonly KvBootstrap Three = KvBootstrap.Nodes("n1@n1:1", "n2@n2:1", "n3@n3:1");

    private readonly TestFolder _folder = new();
    private readonly LinkNetwork _network = new();

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_waiting_node_logs_its_reason_and_the_end_of_the_wait()
    {
        var lines = Channel.CreateUnbounded<LogEvent>();
        await using var first = await StartAsync(1, system => system.EventStream.Subscribe(
            system.ActorOf(Props.Create(() => new Listener(lines.Writer))), typeof(LogEvent)));
        var ready = StoreOf(first).WaitUntilReadyAsync();

        var warning = await LineAsync("This node is not ready after", end: Reason);
        var wasReady = ready.IsCompleted;
        await using var second = await StartAsync(2);
        await using var third = await StartAsync(3);
        await ready.WaitAsync(TestHost.Patience);

        Assert.EndsWith($" s: {Reason}", $"{Assert.IsType<Warning>(warning).Message}", StringComparison.Ordinal);
        Assert.False(wasReady);
        Assert.IsType<Info>(await LineAsync("This node is ready after"));
        Assert.IsType<Done>(await first.AskAsync(Write));

        async Task<LogEvent> LineAsync(string start, string end = "")
        {
            using var patience = new CancellationTokenSource(TestHost.Patience);
            return await lines.Reader.ReadAllAsync(patience.Token)
                .FirstAsync(line => $"{line.Message}".StartsWith(start, StringComparison.Ordinal)
                    && $"{line.Message}".EndsWith(end, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Every_kind_of_request_to_a_waiting_node_fails_with_its_reason()
    {
        await using var host = await StartAsync(1);
        var store = StoreOf(host);
        await host.HealthAsync(entry => entry.Description == Reason);
        await FailsWithAsync(Reason, () => store.WaitUntilReadyAsync(Short));
        KvRequest[] requests =
        [
            new Get(Owner), new Get(Owner) { Tier = ReadTier.Eventual }, Write, new GetMany([Owner]),
            new PutMany([Write]), new Batch([Write]),
            new Transaction([], [Write, new Delete(Key.FromText("other"))], []),
            new Scan(KeyRange.All), new DeleteRange(KeyRange.Prefix("cart/")), new Watch(KeyRange.All),
            new AcquireLock(Owner, LockHolder.New(), TimeSpan.FromSeconds(15)),
        ];

        // These are more than the node admits at once, so some never leave its queue.
        var replies = await Task.WhenAll(
            requests.Concat(Enumerable.Repeat(Write, 1_100)).Select(request => store.AskAsync(request, Short)));
        var asked = await ShardedKvExtension.Get(host.System).Region
            .Ask<KvReply>(new RegionRequest(Write, Short), TestHost.Patience);

        Assert.All(replies.Append(asked), reply => Assert.StartsWith(
            $"this node is not ready: {Reason}; ",
            Assert.IsType<Unavailable>(reply is ManyAnswered many ? many.Replies[0] : reply).Reason,
            StringComparison.Ordinal));
        await FailsWithAsync(Reason, () => store.WithTimeout(Short).PutAsync("owner", "dave"));
    }

    [Fact]
    public async Task A_node_that_waits_for_discovery_says_so()
    {
        await using var host = await TestHost.StartAsync(
            akka => akka
                .AddHocon(
                    "akka.actor.provider = cluster\nakka.remote.dot-netty.tcp { hostname = \"127.0.0.1\", port = 0 }",
                    HoconAddMode.Prepend)
                .WithShardedKv(options =>
                    (options.DataDirectory, options.Bootstrap) = (_folder["n1"], KvBootstrap.FromCluster(nodes: 3))),
            services => services.AddShardedKvStore());
        await host.HealthAsync(entry => entry.Description?.StartsWith("waiting", StringComparison.Ordinal) == true);

        await FailsWithAsync("waiting for ", () => StoreOf(host).WaitUntilReadyAsync(Short));
        await FailsWithAsync(
            "not ready: waiting for ", () => StoreOf(host).WithTimeout(Short).GetAsync<string>("owner"));
    }

    [Fact]
    public async Task A_client_node_says_that_no_node_answers_and_its_wait_ends_when_it_stops()
    {
        await using var host = await TestHost.StartAsync(
            akka => akka.AddSetup(_network.NodeSetup("web:1")).WithShardedKvClient(Three));
        var client = ShardedKvClientNode.Get(host.System);
        var ready = client.Store.WaitUntilReadyAsync();
        await host.HealthAsync(entry => entry.Description?.StartsWith("none of", StringComparison.Ordinal) == true);

        await FailsWithAsync("none of the store's nodes answers", () => client.Store.WaitUntilReadyAsync(Short));
        await FailsWithAsync(
            "none of the store's nodes answers", () => client.Store.WithTimeout(Short).GetAsync<string>("owner"));
        await client.StopAsync();

        await FailsWithAsync("will not become ready: this client of the store has stopped", () => ready);
    }

    [Fact]
    public async Task The_wait_ends_when_it_is_cancelled_or_the_node_stops()
    {
        await using var host = await StartAsync(1);
        var node = ShardedKvExtension.Get(host.System);
        using var cancellation = new CancellationTokenSource();
        var cancelled = node.Store.WaitUntilReadyAsync(cancellation: cancellation.Token);
        var ended = node.Store.WithPrefix("shop/").WaitUntilReadyAsync();

        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled.WaitAsync(TestHost.Patience));
        await node.StopAsync();

        await FailsWithAsync("will not become ready", () => ended);
        await FailsWithAsync("will not become ready: the node was stopped", () => node.Store.WaitUntilReadyAsync());
    }

    [Fact]
    public async Task Without_a_store_the_wait_ends_with_the_remedy()
    {
        await using var host = await TestHost.StartAsync(_ => { }, services => services.AddShardedKvStore());

        await FailsWithAsync("call WithShardedKv", () => StoreOf(host).WaitUntilReadyAsync(Short));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => StoreOf(host).WaitUntilReadyAsync(-Short));
    }

    [Fact]
    public async Task A_timeout_of_zero_checks_once()
    {
        var other = new Replying(new Unavailable("no leader"), new NotFound());
        await using var first = await StartAsync(1);
        await first.HealthAsync(entry => entry.Description == Reason);

        await FailsWithAsync("The store is not ready: no leader", () => other.WaitUntilReadyAsync(TimeSpan.Zero));
        await FailsWithAsync(
            $"The store is not ready: {Reason}", () => StoreOf(first).WaitUntilReadyAsync(TimeSpan.Zero));
        await other.WaitUntilReadyAsync(TimeSpan.Zero);
    }

    [Fact]
    public async Task A_timeout_of_zero_returns_on_a_node_that_serves()
    {
        await using var host = await TestHost.StartAsync(
            akka => akka.AddSetup(_network.NodeSetup("n1:1")).WithShardedKv(options =>
            {
                (options.NodeName, options.DataDirectory) = ("n1", _folder["n1"]);
                (options.Bootstrap, options.Groups) = (KvBootstrap.Nodes("n1@n1:1"), 1);
            }),
            services => services.AddShardedKvStore());
        await host.HealthyAsync();

        await StoreOf(host).WaitUntilReadyAsync(TimeSpan.Zero);

        Assert.IsType<Done>(await host.AskAsync(Write));
    }

    [Fact]
    public async Task Any_other_store_is_ready_when_it_answers_a_read()
    {
        await new Replying(new Unavailable("no leader"), new NotFound()).WaitUntilReadyAsync(TestHost.Patience);

        await FailsWithAsync(
            ": no leader", () => new Replying(new Unavailable("no leader")).WaitUntilReadyAsync(Short));
        await Assert.ThrowsAsync<KvRejectedException>(
            () => new Replying(new Rejected(RejectReason.Forbidden, "no rights")).WaitUntilReadyAsync(Short));
    }

    [Fact]
    public async Task A_last_read_without_time_for_an_answer_does_not_hide_what_the_node_has_said()
    {
        var store = new Replying(new Unavailable("no leader"), new Unavailable("no answer within 0.05 s"));

        await FailsWithAsync(": no leader", () => store.WaitUntilReadyAsync(TimeSpan.FromMilliseconds(900)));
    }

    [Fact]
    public async Task The_wait_does_not_include_the_redundancy_that_a_new_node_waits_for()
    {
        await using var first = await StartAsync(1);
        await using var second = await StartAsync(2);
        await using (var third = await StartAsync(3))
        {
            await Task.WhenAll(first.HealthyAsync(), second.HealthyAsync(), third.HealthyAsync());
        }

        await using var successor = await StartAsync(4);
        await StoreOf(successor).WaitUntilReadyAsync(TestHost.Patience);

        Assert.IsType<Done>(await successor.AskAsync(Write));
        var health = await successor.HealthAsync(
            entry => entry.Description?.Contains("redundancy", StringComparison.Ordinal) == true);
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
    }

    public void Dispose() => _folder.Dispose();

    private static IKvStore StoreOf(TestHost host) => host.Services.GetRequiredService<IKvStore>();

    private static async Task FailsWithAsync(string reason, Func<Task> call) => Assert.Contains(
        reason,
        (await Assert.ThrowsAsync<KvUnavailableException>(() => call().WaitAsync(TestHost.Patience))).Message,
        StringComparison.Ordinal);

    /// <summary>No node replaces another, so a cluster that has lost one stays without redundancy.</summary>
    private Task<TestHost> StartAsync(int node, Action<ActorSystem>? prepare = null) => TestHost.StartAsync(
        akka => akka
            .AddHocon("akka.loglevel = INFO\nakka.loggers = []", HoconAddMode.Prepend)
            .AddSetup(_network.NodeSetup($"n{node}:1"))
            .WithActors((system, _) => prepare?.Invoke(system))
            .WithShardedKv(options =>
            {
                (options.NodeName, options.DataDirectory) = ($"n{node}", _folder[$"n{node}"]);
                (options.Bootstrap, options.Groups) = (Three, 1);
                options.Settings["replace-after"] = "off";
                options.Settings["journal.segmented-log.segment-bytes"] = "8MiB";
                options.Settings["journal.segmented-log.write-bytes-max"] = "4MiB";
            }),
        services => services.AddShardedKvStore());

    private sealed class Listener : ReceiveActor
    {
        public Listener(ChannelWriter<LogEvent> lines) => Receive<LogEvent>(line => { lines.TryWrite(line); });
    }

    /// <summary>Gives these replies in turn, and then repeats the last.</summary>
    private sealed class Replying(params KvReply[] replies) : IKvStore
    {
        private int _asked;

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
            Task.FromResult(replies[Math.Min(_asked++, replies.Length - 1)]);
    }
}
