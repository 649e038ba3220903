using Akka.Configuration;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Tests;

public sealed class ReadOnlyNodeHealthTests
{
    [Fact]
    public async Task A_read_only_node_that_is_cut_off_stays_ready_shows_its_lag_and_leaves_the_voters_healthy()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 3, options =>
        {
            options.ReadOnlyNodes = 1;
            options.ReadOnlyConfig = ConfigurationFactory.ParseString("sharded-kv.node.zone = west");
        });
        Assert.Equal([false, false, false, true], cluster.Nodes.Select(node => node.IsReadOnly));
        await UntilAsync(cluster, "n4 has everything", node => node is { Reachable: true, LagEntries: 0, LagMs: 0 });
        var status = await cluster.StatusAsync();
        Assert.Equal([null, null, null, "west"], status.Nodes.Select(node => node.Zone));
        Assert.All(status.Groups, group => Assert.Equal("n4", Assert.Single(group.ReadOnlyReplicas).Node));

        cluster.Partition([3]);
        Assert.IsType<Done>(await cluster[0].Store.AskAsync(new Put(Key.FromText("cart"), "book"u8.ToArray())));

        await UntilAsync(cluster, "n4 lags", node => node is { Reachable: false, LagEntries: > 0, LagMs: > 0 });
        await cluster.UntilAsync(new KvTestCondition("n4 says that it is cut off", async _ =>
        {
            Assert.Matches("no leader of g0, g1, g2, g3,.*eventual",
                Assert.IsType<NodeHealth.Serving>(await cluster[3].Extension.HealthAsync()).Warning);
            Assert.Null(Assert.IsType<NodeHealth.Serving>(await cluster[0].Extension.HealthAsync()).Warning);
            return null;
        }));

        cluster.Heal();
        await UntilAsync(cluster, "n4 catches up", node => node is { Reachable: true, LagEntries: 0, LagMs: 0 });

        // The paused node's link stays up for about 2 s, so only the short wait for it ends this in time.
        cluster[3].Pause();
        status = await cluster[0].Extension.StatusAsync(TimeSpan.FromMinutes(1)).WaitAsync(TimeSpan.FromSeconds(1.7));
        Assert.Equal([true, true, true, false], status.Nodes.Select(node => node.Reachable));
    }

    private static Task UntilAsync(KvTestCluster cluster, string what, Func<NodeRow, bool> holds) =>
        cluster.UntilAsync(new KvTestCondition(what, async _ =>
            (await cluster.StatusAsync()).Nodes.Single(node => node.IsReadOnly) is var row && holds(row)
                ? null
                : $"{row}"));
}
