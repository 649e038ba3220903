using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Tests.Nodes;

/// <summary>Hosts come and go as they do when an application is deployed, and no operator does anything.</summary>
public sealed class DeploymentTests
{
    private const string Temporary = "node.temporary = on";
    private const int Keys = 16;

    private static readonly TimeSpan StatusWait = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task A_rollout_with_new_names_and_empty_disks_replaces_every_node_and_keeps_keys_and_clients()
    {
        await using var cluster = await StartThreeOfAsync(6);
        await WriteAsync(cluster, 0, "first");
        var client = await cluster.ClientAsync();
        await TestCluster.UntilAsync(() => Task.FromResult(client.ReplicasOf(KeyOf(0)).Length == 3));
        var first = client.ReplicasOf(KeyOf(0));

        for (var old = 0; old < 3; old++)
        {
            cluster.Start(old + 3);
            await cluster.ServingAsync(old + 3);
            var gone = Enumerable.Range(0, old).Select(NameOf).ToList();
            var status = await cluster[old + 3].StatusAsync(StatusWait);
            Assert.All(status.Groups, group => Assert.Equal(3, group.Replicas.Count(replica =>
                !gone.Contains(replica.Node) && replica.Role is "leader" or "follower")));
            if (old == 2)
            {
                // The client's settings name only the first three nodes, and it hears of new ones once a second.
                await TestCluster.UntilAsync(() => Task.FromResult(client.ReplicasOf(KeyOf(0)).Except(first).Any()));
            }

            await cluster.StopAsync(old);
            Directory.Delete(cluster.DirectoryOf(old), recursive: true);
        }

        await ReadAsync(cluster, 5, "first");
        await WriteAsync(cluster, 4, "second");
        await ReadAsync(cluster, 3, "second");
        Assert.Equal("second", TextOf(await client.Store.AskAsync(new Get(KeyOf(0)), TestCluster.Patience)));
    }

    [Fact]
    public async Task While_a_node_is_missing_the_others_are_degraded_and_its_successor_is_not_ready()
    {
        await using var cluster = await StartThreeOfAsync(4);
        await cluster.StopAsync(0);
        await TestCluster.UntilAsync(async () => await cluster[1].HealthAsync() is NodeHealth.Serving
        {
            Warning: "the loss of one more node would stop g0, g1, because n1 is stopping or cannot be reached",
        });

        cluster.Start(3);
        await cluster.ServingAsync(3);

        var data = (await cluster[3].StatusAsync(StatusWait)).Groups.Single(group => group.Group == 1);
        Assert.Contains(data.Replicas, replica => replica is { Node: "n4", Role: "leader" or "follower" });
        await IsWholeAsync(cluster, 1, "n2", "n3", "n4");
    }

    [Fact]
    public async Task A_restart_copies_nothing_although_another_node_has_room()
    {
        await using var cluster = await TestCluster.StartAsync(4, groups: 1, first: 3);
        var before = await cluster.MetaAsync(1, meta => meta.Nodes.Count == 4);

        await cluster.StopAsync(0);
        await WriteAsync(cluster, 3, "meanwhile");
        cluster.Start(0);

        await IsWholeAsync(cluster, 0, "n1", "n2", "n3", "n4");
        Assert.Equal(ReplicasOf(before), ReplicasOf(await cluster.MetaAsync(1, _ => true)));
    }

    [Fact]
    public async Task A_temporary_node_hands_over_its_replicas_before_it_stops_and_is_no_longer_listed()
    {
        await using var cluster = await TestCluster.StartAsync(4, groups: 1, Temporary, first: 3);
        await WriteAsync(cluster, 0, "kept");

        await cluster.StopAsync(0);

        var meta = Assert.IsType<MetaConfirmation.Confirmed>(await cluster[1].ConfirmedMetaAsync(TestCluster.Patience));
        Assert.DoesNotContain(ReplicasOf(meta.State), replica => replica.Node.Value == "n1");
        await IsWholeAsync(cluster, 1, "n2", "n3", "n4");
        await ReadAsync(cluster, 3, "kept");
        await TestCluster.UntilAsync(async () =>
            (await cluster[1].StatusAsync(StatusWait)).Nodes.All(node => node.Name != "n1"));
    }

    [Fact]
    public async Task A_temporary_node_with_nowhere_to_go_says_so_stops_at_once_and_keeps_its_data()
    {
        await using var cluster = await TestCluster.StartAsync(
            3,
            groups: 1,
            $"{Temporary}, node.hand-over-max = 30s",
            akka: "akka { stdout-loglevel = OFF, loggers = [] }");
        await WriteAsync(cluster, 0, "kept");
        cluster.CutOff(1);
        await TestCluster.UntilAsync(
            async () => await cluster[0].HealthAsync() is NodeHealth.Serving { Warning: not null });
        var error = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var system = cluster.System(0);
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new FirstError(error))), typeof(Error));
        var since = Stopwatch.StartNew();

        await cluster[0].StopAsync();

        Assert.InRange(since.Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(20));
        Assert.Matches("temporary.* g0, g1: no running node", await error.Task.WaitAsync(TestCluster.Patience));
        await cluster.StopAsync(0);
        await cluster.StopAsync(1);
        cluster.Start(0);
        await ReadAsync(cluster, 0, "kept");
    }

    [Fact]
    public async Task A_second_node_that_stops_leaves_the_first_serving_and_health_says_what_it_gave()
    {
        await using var cluster = await TestCluster.StartAsync(2, groups: 1, "groups = auto", first: 1);
        var health = (await cluster[1].Operator.StatusAsync(StatusWait)).Health!;

        await cluster.StopAsync(1);
        await cluster.StopAsync(0);
        cluster.Start(0);

        Assert.Equal("one-voter", Assert.Single(health.Findings).Code);
        await WriteAsync(cluster, 0, "alone");
    }

    [Fact, Trait("Category", "Long")]
    public async Task Either_of_two_lasting_nodes_restarts_while_the_other_serves_and_nothing_is_copied()
    {
        await using var cluster = await TestCluster.StartAsync(2, groups: 1, "groups = auto", first: 1);
        await WriteAsync(cluster, 0, "round 0");
        var before = await cluster.MetaAsync(1, _ => true);

        for (var round = 0; round < 3; round++)
        {
            var (restarted, other) = (round % 2, (round + 1) % 2);
            await cluster.StopAsync(restarted);
            await ReadAsync(cluster, other, $"round {round}");
            await WriteAsync(cluster, other, $"round {round + 1}");
            cluster.Start(restarted);
            await cluster.ServingAsync(restarted);
        }

        await ReadAsync(cluster, 0, "round 3");
        Assert.Equal(before.NextReplica, (await cluster.MetaAsync(1, _ => true)).NextReplica);
    }

    [Theory, InlineData(0, 1), InlineData(1, 1), InlineData(1, 2), Trait("Category", "Long")]
    public async Task A_standby_that_is_lost_at_its_promotion_stops_no_group(int group, int lost)
    {
        await using var cluster = new TestCluster(3, groups: 1, "groups = auto", first: 1);
        foreach (var node in new[] { 0, 1 })
        {
            cluster.Start(node);
            await cluster.ServingAsync(node);
        }

        await WriteAsync(cluster, 0, "before");
        cluster.Start(2);
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        while ((await cluster[0].MetaAsync())!.Placements[new GroupId(group)].Replicas.Length == 1)
        {
            await Task.Delay(1, patience.Token);
        }

        cluster.CutOff(lost);

        await ReadAsync(cluster, 3 - lost, "before");
        await WriteAsync(cluster, 0, "after");
        Assert.IsType<MetaConfirmation.Confirmed>(await cluster[0].ConfirmedMetaAsync(TestCluster.Patience));
    }

    [Fact, Trait("Category", "Long")]
    public async Task A_single_temporary_node_takes_a_restore_point_with_its_last_writes()
    {
        var target = Directory.CreateTempSubdirectory("skv-last-point-");
        var backup = $$"""backup { target = "{{target.FullName.Replace('\\', '/')}}", interval = 36500d }""";
        var (count, counted) = (new Increment(Key.FromText("count")), 0L);
        await using (var cluster = await TestCluster.StartAsync(1, groups: 1, $"{Temporary}\n{backup}"))
        {
            await cluster[0].Operator.BackUpAsync();

            // An application goes on writing for a while after its host has begun to stop.
            cluster[0].AnnounceStop();
            await Task.Delay(2 * StatusWait);
            await WriteAsync(cluster, 0, "last");

            // A client node goes on until the end.
            var client = await cluster.ClientAsync();
            counted = Assert.IsType<Counted>(await client.Store.AskAsync(count, TestCluster.Patience)).Value;
            var stopping = cluster[0].StopAsync();
            while (!stopping.IsCompleted)
            {
                counted = await client.Store.AskAsync(count, StatusWait) is Counted reply ? reply.Value : counted;
            }
        }

        await using var next =
            await TestCluster.StartAsync(1, groups: 1, $"{Temporary}\n{backup}\nbackup.restore-on-start = on");

        await ReadAsync(next, 0, "last");
        Assert.InRange(Assert.IsType<Counted>(await next.AskUntilDoneAsync(0, count)).Value, counted + 1, counted + 2);
        await next.StopAllAsync();
        target.Delete(recursive: true);
    }

    [Fact]
    public void Only_a_temporary_node_on_Kubernetes_keeps_a_share_of_its_disk_free_by_default()
    {
        Assert.InRange(ShardedKvSettings.FreePercentFor(isTemporary: true, _ => "10.0.0.1"), 16, 20);
        Assert.Equal(0, ShardedKvSettings.FreePercentFor(isTemporary: true, _ => null));
        Assert.Equal(0, ShardedKvSettings.FreePercentFor(isTemporary: false, _ => "10.0.0.1"));
    }

    [Fact]
    public async Task A_temporary_node_that_returns_after_it_was_replaced_serves_no_old_value_and_joins_again()
    {
        await using var cluster = await StartThreeOfAsync(4, Temporary);
        await WriteAsync(cluster, 0, "old");
        await cluster.StopAsync(0);
        cluster.Start(3);
        await IsWholeAsync(cluster, 3, "n2", "n3", "n4");
        await WriteAsync(cluster, 3, "new");
        var read = new Get(KeyOf(0)) { Tier = ReadTier.Eventual };

        cluster.CutOff(0);
        cluster.Start(0);
        var alone = await cluster.AskAsync(0, read, TimeSpan.FromSeconds(1));
        cluster.Heal(0);

        Assert.IsType<Unavailable>(alone);
        Assert.Equal("new", TextOf(await cluster.AskUntilDoneAsync(0, read)));
        await IsWholeAsync(cluster, 0, "n1", "n2", "n3", "n4");
    }

    [Fact]
    public async Task A_temporary_node_does_not_start_if_the_shutdown_would_cut_its_hand_over_short()
    {
        const string timeout = "akka.coordinated-shutdown.phases.before-actor-system-terminate.timeout";
        var system = ActorSystem.Create("kv", $$"""
            {{timeout}} = 10s
            sharded-kv {
              node { name = n1, data-directory = unused, temporary = on }
              bootstrap.nodes = ["n1@127.0.0.1:1"]
            }
            """);

        var refusal = Record.Exception(() => ShardedKvExtension.Get(system));
        await system.Terminate();

        Assert.Matches($"^{Regex.Escape(timeout)}: .*10 s.* 35s.*hand-over-max",
            Assert.IsType<SettingsException>(refusal).Message);
    }

    private static async Task<TestCluster> StartThreeOfAsync(int nodes, string settings = "")
    {
        var cluster = new TestCluster(nodes, groups: 1, settings, first: 3);
        var founders = Enumerable.Range(0, 3).ToList();
        founders.ForEach(cluster.Start);
        await Task.WhenAll(founders.Select(cluster.ServingAsync));
        return cluster;
    }

    /// <summary>Waits until the node is healthy without a warning, and the cluster has exactly these nodes.</summary>
    private static Task IsWholeAsync(TestCluster cluster, int node, params string[] names) =>
        TestCluster.UntilAsync(async () => await cluster[node].HealthAsync() is NodeHealth.Serving { Warning: null }
            && (await cluster[node].MetaAsync())!.Nodes.Keys.Select(name => name.Value).SequenceEqual(names));

    private static async Task WriteAsync(TestCluster cluster, int node, string value)
    {
        for (var key = 0; key < Keys; key++)
        {
            var put = new Put(KeyOf(key), Encoding.UTF8.GetBytes(value));
            Assert.IsType<Done>(await cluster.AskUntilDoneAsync(node, put));
        }
    }

    private static async Task ReadAsync(TestCluster cluster, int node, string value)
    {
        for (var key = 0; key < Keys; key++)
        {
            Assert.Equal(value, TextOf(await cluster.AskUntilDoneAsync(node, new Get(KeyOf(key)))));
        }
    }

    private static List<ReplicaPlacement> ReplicasOf(MetaState meta) =>
        [.. meta.Placements.Values.SelectMany(placement => placement.Replicas)];

    private static string NameOf(int node) => $"n{node + 1}";

    private static Key KeyOf(int key) => Key.FromText($"k{key}");

    private static string TextOf(KvReply reply) => Encoding.UTF8.GetString(Assert.IsType<Found>(reply).Value.Span);

    private sealed class FirstError : ReceiveActor
    {
        public FirstError(TaskCompletionSource<string> first) =>
            Receive<Error>(error => first.TrySetResult($"{error.Message}"));
    }
}
