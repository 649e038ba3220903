using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Hosting;
using Akka.Persistence;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ShardedKv.Actors;
using ShardedKv.Actors.Links;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Hosting;
using ShardedKv.Testing.Processes;

namespace ShardedKv.Persistence.Tests;

/// <summary>The mistakes and mishaps that could leave an application with two stores.</summary>
public sealed class SecondStoreTests : IAsyncLifetime
{
    private const string Quick = """
        akka.loglevel = INFO
        akka.stdout-loglevel = OFF
        akka.remote.flush-wait-on-shutdown = 100ms
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        akka.cluster { gossip-interval = 100ms, leader-actions-interval = 100ms }
        akka.coordinated-shutdown.phases { cluster-leave.timeout = 100ms, cluster-exiting.timeout = 100ms }
        sharded-kv.shards = 4
        sharded-kv.journal.segmented-log { segment-bytes = 8MiB, write-bytes-max = 4MiB }

        """;

    private static readonly Key Owner = Key.FromText("owner");
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(45);

    private readonly string _root = Directory.CreateTempSubdirectory("skv-stores-").FullName;
    private readonly Dictionary<int, IHost> _hosts = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_hosts.Keys.ToList().Select(StopAsync));
        Directory.Delete(_root, recursive: true);
    }

    [Theory, InlineData(false), InlineData(true)]
    [Trait("Category", "Long")]
    public async Task The_only_bootstrap_node_joins_its_cluster_again_when_it_is_emptied(bool isDrained)
    {
        var port = FreePorts.Blocks(3).Remote;
        var settings = $"sharded-kv.replication-factor = {(isDrained ? 1 : 3)}\nakka.actor.provider = remote\n"
            + "sharded-kv.peer { hello-interval = 200ms, silence-max = 2s }\n";
        Task StartNodeAsync(int node, string more = "") => StartAsync(
            node,
            KvBootstrap.Nodes($"n1@127.0.0.1:{port}"),
            $"{settings}akka.remote.dot-netty.tcp.port = {port + node - 1}\n{more}");
        await Task.WhenAll(Enumerable.Range(1, isDrained ? 2 : 3).Select(node => StartNodeAsync(node)));
        await GrownAsync(replicas: isDrained ? 1 : 3);
        var isForgotten = Task.CompletedTask;
        if (isDrained)
        {
            isForgotten = LoggedAsync(2, "Closing the link to n1");
            await Store(2).ChangeAsync(new RequestId(Guid.NewGuid()), new Drain([new NodeName("n1")]), Patience);
        }

        await StopAsync(1);
        await isForgotten;
        Directory.Delete(Path.Combine(_root, "n1"), recursive: true);

        // A call ends the listening at once.
        await StartNodeAsync(1, "sharded-kv.bootstrap.listen-for = 10s");

        await UntilAsync(async () => await Store(1).HealthAsync() is NodeHealth.Serving);
        Assert.IsType<Found>(await Store(1).Store.AskAsync(new Get(Owner), Patience));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_cluster_that_was_founded_while_cut_off_stops_for_good_when_the_others_reach_it()
    {
        var network = new LinkNetwork();
        Task StartNodeAsync(int node) =>
            StartAsync(node, KvBootstrap.Nodes("n1@n1:1"), "", akka => akka.AddSetup(network.NodeSetup($"n{node}:1")));
        await Task.WhenAll(Enumerable.Range(1, 3).Select(StartNodeAsync));
        await GrownAsync(replicas: 3);
        await StopAsync(1);
        Directory.Delete(Path.Combine(_root, "n1"), recursive: true);
        Array.ForEach(["n2:1", "n3:1"], other => network.Cut("n1:1", other));
        await Task.WhenAll(StartNodeAsync(1), StartNodeAsync(4));
        await UntilAsync(async () => await Store(4).HealthAsync() is NodeHealth.Serving);
        Assert.IsType<NotFound>(await Store(4).Store.AskAsync(new Get(Owner), Patience));

        Array.ForEach(["n2:1", "n3:1"], other => network.Heal("n1:1", other));

        await RefusesAsync(1, "could not reach it");
        await RefusesAsync(4, "could not reach it");
        await UntilAsync(async () => (await Store(4).StatusAsync(Patience)).Nodes is [var founder, _]
            && founder.Reachable && founder.Fault?.Contains("stopped serving", StringComparison.Ordinal) == true);
        await StopAsync(1);
        Array.ForEach(["n2:1", "n3:1", "n4:1"], other => network.Cut("n1:1", other));
        await StartNodeAsync(1);
        await RefusesAsync(1, "could not reach it");
        Assert.NotEmpty(Directory.GetDirectories(Path.Combine(_root, "n1", "stores")));
        Assert.IsType<Found>(await Store(2).Store.AskAsync(new Get(Owner), Patience));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_cluster_of_three_stops_when_the_original_disk_of_its_founder_comes_back()
    {
        var network = new LinkNetwork();
        var (disk, unmounted) = (Path.Combine(_root, "n1"), Path.Combine(_root, "unmounted"));
        Task StartNodeAsync(int node) =>
            StartAsync(node, KvBootstrap.Nodes("n1@n1:1"), "", akka => akka.AddSetup(network.NodeSetup($"n{node}:1")));
        await Task.WhenAll(Enumerable.Range(1, 3).Select(StartNodeAsync));
        await GrownAsync(replicas: 3);
        await Task.WhenAll(Enumerable.Range(1, 3).ToList().Select(StopAsync));
        Directory.Move(disk, unmounted);
        await Task.WhenAll(StartNodeAsync(1), StartNodeAsync(4), StartNodeAsync(5));
        await GrownAsync(replicas: 3);
        await StopAsync(1);
        Directory.Delete(disk, recursive: true);
        Directory.Move(unmounted, disk);

        await Task.WhenAll(Enumerable.Range(1, 3).Select(StartNodeAsync));

        await RefusesAsync(4, "could not reach it");
        await RefusesAsync(5, "could not reach it");
        Assert.IsType<Found>(await Store(1).Store.AskAsync(new Get(Owner), Patience));
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_refused_member_stops_its_plain_shard_region_and_the_older_one_hosts_all_entities()
    {
        var messages = HashCodeMessageExtractor.Create(maxNumberOfShards: 8, message => $"{message}");
        await StartMembersAsync(akka => akka.WithShardedKvPersistence()
            .WithShardRegion<Locator>("orders", _ => Props.Create(() => new Locator()), messages, new ShardOptions()));
        await Task.WhenAll(RecoverAsync(1), RecoverAsync(2));
        var regions = Enumerable.Range(1, 2).Select(node => ActorRegistry.For(SystemOf(node)).Get<Locator>()).ToList();

        await JoinAsync();

        await regions[1].WatchAsync().WaitAsync(Patience);
        var hosts = await Task.WhenAll(Enumerable.Range(0, 8).Select(id => regions[0].Ask<string>($"{id}", Patience)));
        Assert.Equal([$"{Akka.Cluster.Cluster.Get(SystemOf(1)).SelfAddress}"], hosts.Distinct());
        await RefusesAsync(2, "of the same Akka cluster uses store");
    }

    [Fact]
    public async Task A_new_member_with_a_store_of_its_own_recovers_nothing_and_the_older_one_goes_on()
    {
        await StartMembersAsync(akka => akka.WithShardedKvPersistence());
        Assert.Equal("recovered", await RecoverAsync(2));

        await JoinAsync();

        Assert.Contains("both have the journal 'default'", await RecoverAsync(2), StringComparison.Ordinal);
        await RefusesAsync(2, "of the same Akka cluster uses store");
        Assert.Equal("recovered", await RecoverAsync(1));
        Assert.IsType<NodeHealth.Serving>(await Store(1).HealthAsync());
    }

    [Fact]
    public async Task Members_whose_stores_share_nothing_are_warned_and_go_on()
    {
        await StartMembersAsync(_ => { });
        var isWarned = LoggedAsync(2, "There are two stores");

        await JoinAsync();

        await isWarned;
        Assert.IsType<Done>(await Store(2).Store.AskAsync(new Put(Owner, "dave"u8.ToArray()), Patience));
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!await holds())
        {
            await Task.Delay(TimeSpan.FromMilliseconds(5), patience.Token);
        }
    }

    private ActorSystem SystemOf(int node) => _hosts[node].Services.GetRequiredService<ActorSystem>();

    private ShardedKvExtension Store(int node) => ShardedKvExtension.Get(SystemOf(node));

    private async Task GrownAsync(int replicas)
    {
        Assert.IsType<Done>(await Store(1).Store.AskAsync(new Put(Owner, "dave"u8.ToArray()), Patience));
        await UntilAsync(async () => await Store(1).MetaAsync() is { } meta && meta.Nodes.Count == _hosts.Count
            && meta.Placements.Values.All(placement => placement.Replicas.Length >= replicas));
        foreach (var node in _hosts.Keys)
        {
            await UntilAsync(async () => await Store(node).HealthAsync() is NodeHealth.Serving { Warning: null });
        }
    }

    private async Task RefusesAsync(int node, string reason)
    {
        await UntilAsync(async () => await Store(node).HealthAsync() is NodeHealth.NotServing health
            && health.Reason.Contains(reason, StringComparison.Ordinal));
        var refusal = Assert.IsType<Unavailable>(await Store(node).Store.AskAsync(new Get(Owner), Patience));
        Assert.Contains(reason, refusal.Reason, StringComparison.Ordinal);
    }

    private Task StartMembersAsync(Action<AkkaConfigurationBuilder> configure) => Task.WhenAll(Enumerable.Range(1, 2)
        .Select(node => StartAsync(node, KvBootstrap.Alone, "akka.actor.provider = cluster", configure)));

    private async Task JoinAsync()
    {
        var seed = Akka.Cluster.Cluster.Get(SystemOf(1)).SelfAddress;
        foreach (var member in _hosts.Keys.Order().Select(node => Akka.Cluster.Cluster.Get(SystemOf(node))))
        {
            member.Join(seed);
            await UntilAsync(() => Task.FromResult(member.State.Members.Any(each =>
                each.Address == member.SelfAddress && (each.Address != seed || each.Status == MemberStatus.Up))));
        }
    }

    /// <returns>"recovered", or why the recovery failed.</returns>
    private Task<string> RecoverAsync(int node)
    {
        var outcome = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        SystemOf(node).ActorOf(Props.Create(() => new Entity(outcome)));
        return outcome.Task.WaitAsync(Patience);
    }

    private Task LoggedAsync(int node, string text)
    {
        var logged = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = SystemOf(node).ActorOf(Props.Create(() => new Listener(text, logged)));
        SystemOf(node).EventStream.Subscribe(listener, typeof(LogEvent));
        return logged.Task.WaitAsync(Patience);
    }

    private Task StartAsync(
        int node, KvBootstrap bootstrap, string hocon, Action<AkkaConfigurationBuilder>? configure = null)
    {
        _hosts[node] = new HostBuilder().ConfigureServices(services => services.AddAkka("shop", akka =>
        {
            akka.ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
                .AddHocon(Quick + hocon, HoconAddMode.Prepend)
                .WithShardedKv(options => (options.NodeName, options.DataDirectory, options.Bootstrap) =
                    ($"n{node}", Path.Combine(_root, $"n{node}"), bootstrap));
            configure?.Invoke(akka);
        })).Build();
        return _hosts[node].StartAsync();
    }

    private async Task StopAsync(int node)
    {
        _hosts.Remove(node, out var host);
        await host!.StopAsync();
        host.Dispose();
    }

    private sealed class Listener(string text, TaskCompletionSource logged) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message.ToString()!.Contains(text, StringComparison.Ordinal))
            {
                logged.TrySetResult();
            }
        }
    }

    private sealed class Locator : UntypedActor
    {
        protected override void OnReceive(object message) =>
            Sender.Tell($"{Akka.Cluster.Cluster.Get(Context.System).SelfAddress}");
    }

    private sealed class Entity : ReceivePersistentActor
    {
        private readonly TaskCompletionSource<string> _outcome;

        public Entity(TaskCompletionSource<string> outcome)
        {
            _outcome = outcome;
            Recover<RecoveryCompleted>(_ => { outcome.TrySetResult("recovered"); });
        }

        public override string PersistenceId => "order-1";

        protected override void OnRecoveryFailure(Exception reason, object? message = null) =>
            _outcome.TrySetResult(reason.ToString());
    }
}
