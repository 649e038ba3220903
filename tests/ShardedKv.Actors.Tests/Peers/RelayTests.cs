using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Actors.Tests.Peers;

/// <summary>Every group has one replica, so no election can make up for a broken link.</summary>
public sealed class RelayTests
{
    private const string Settings = "replication-factor = 1, replace-after = off, peer.hello-interval = 200ms";

    [Fact]
    public async Task Both_ends_of_a_broken_link_and_a_client_are_served_also_after_a_restart()
    {
        await using var cluster = await TestCluster.StartAsync(3, settings: Settings);
        await cluster.SettledAsync(0);

        cluster.Cut(0, 1);
        await WriteEverywhereAsync(cluster, 0);
        await WriteEverywhereAsync(cluster, 1);

        await cluster.StopAsync(1);
        cluster.Start(1);
        await WriteEverywhereAsync(cluster, 0);

        // More than the window of a relayed way goes to each node.
        var client = await cluster.ClientAsync(cutFrom: [0, 1]);
        var value = new byte[1024 * 1024];
        foreach (var key in Keys())
        {
            await TestCluster.UntilAsync(
                async () => await client.Store.AskAsync(new Put(key, value), TestCluster.Patience) is Done);
        }
    }

    [Fact]
    public async Task The_ends_of_a_chain_of_four_nodes_reach_each_other()
    {
        await using var cluster = await TestCluster.StartAsync(4, groups: 4, settings: Settings);
        await cluster.SettledAsync(0);

        cluster.Cut(0, 2);
        cluster.Cut(0, 3);
        cluster.Cut(1, 3);

        await WriteEverywhereAsync(cluster, 0);
        await WriteEverywhereAsync(cluster, 3);
    }

    [Fact]
    public async Task A_repaired_link_is_used_again_and_the_log_says_so()
    {
        const string quiet = "akka { loglevel = INFO, stdout-loglevel = OFF, loggers = [] }";
        await using var cluster = await TestCluster.StartAsync(3, settings: Settings, akka: quiet);
        await cluster.SettledAsync(0);
        var returned = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var listener = cluster.System(0).ActorOf(Props.Create(() => new Listener(returned)));
        cluster.System(0).EventStream.Subscribe(listener, typeof(Info));
        cluster.Cut(0, 1);
        await WriteEverywhereAsync(cluster, 0);

        cluster.Heal(0);

        await TestCluster.UntilAsync(() => Task.FromResult(returned.Task.IsCompleted));
        await WriteEverywhereAsync(cluster, 0);
    }

    [Fact]
    public async Task Every_node_names_a_broken_link_and_errors_name_the_group_that_is_cut_off()
    {
        const string warning = "n1 and n2 cannot reach each other directly, so their messages go through n3";
        await using var cluster = await TestCluster.StartAsync(3, settings: Settings);
        await cluster.SettledAsync(0);

        cluster.Cut(0, 1);

        foreach (var node in Enumerable.Range(0, 3))
        {
            await TestCluster.UntilAsync(async () =>
                await cluster[node].HealthAsync() is NodeHealth.Serving { LinkWarning: warning }
                && (await cluster[node].StatusAsync(TestCluster.Patience)).LinkWarnings is [warning]);
        }

        var groups = (await cluster[2].StatusAsync(TestCluster.Patience)).Groups;
        var lost = groups.Where(group => group.Replicas[0].Node == "n2").Select(group => $"g{group.Group} (on n2)");
        await cluster.StopAsync(1);
        KvRequest[] requests = [new Scan(KeyRange.All), new Watch(KeyRange.All), DeleteRange.All];
        await Task.WhenAll(requests.Select(request => TestCluster.UntilAsync(async () =>
            lost.Any($"{await cluster.AskAsync(2, request, TimeSpan.FromSeconds(1))}".Contains))));
    }

    private sealed class Listener(TaskCompletionSource returned) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if ($"{((Info)message).Message}".StartsWith("The direct link to n2 works again", StringComparison.Ordinal))
            {
                returned.TrySetResult();
            }
        }
    }

    private static IEnumerable<Key> Keys() => Enumerable.Range(0, 32).Select(i => Key.FromText($"k{i}"));

    private static async Task WriteEverywhereAsync(TestCluster cluster, int node)
    {
        foreach (var key in Keys())
        {
            Assert.IsType<Done>(await cluster.AskUntilDoneAsync(node, new Put(key, "v"u8.ToArray())));
        }
    }
}
