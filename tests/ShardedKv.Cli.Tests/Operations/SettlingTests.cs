using ShardedKv.Actors.Status;
using ShardedKv.Cli.Operations;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client.Http;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Operations;

public class SettlingTests
{
    [Fact]
    public void Nothing_is_missing_once_shards_are_served_where_they_belong_and_nowhere_else()
    {
        var settled = Statuses.Settled;
        var behind = settled with { Groups = [settled.Groups[0], settled.Groups[1] with { Configuration = 2 }, settled.Groups[2] with { Configuration = null }] };

        Assert.Null(Settling.Missing(settled, 3, [7]));
        Assert.Matches("configuration 3", Settling.Missing(settled, 4, []));
        Assert.Equal("1 of 2 shards are not served yet: s1", Settling.Missing(Statuses.Staging, 3, []));
        Assert.Equal("configuration 3 has not reached g1, g2", Settling.Missing(behind, 3, []));
        Assert.Matches("not been removed.* s1 at g1", Settling.Missing(Statuses.Frozen, 3, []));
        Assert.Equal("g2 is empty but not removed yet", Settling.Missing(settled, 3, [2]));
    }

    [Fact]
    public async Task A_wait_ends_when_nothing_is_missing_and_counts_what_moved()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Status = before => before switch
        {
            0 => Statuses.Settled with { ConfigurationNumber = 2 },
            1 => Statuses.Staging,
            2 => Statuses.Frozen,
            _ => Statuses.Settled,
        };
        using var lines = new StringWriter();

        await WatchAsync(node, lines, TimeSpan.FromSeconds(20));

        Assert.Equal(4, node.Statuses);
        Assert.Matches("^moved: 1 of 1 shards \\([0-9]+ shards/s\\)\\s*$", lines.ToString());
    }

    [Fact]
    public async Task A_wait_at_a_node_that_does_not_list_the_change_says_so_with_the_nodes_fault()
    {
        await using var node = await ControllerInProcess.StartAsync();
        var change = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);
        node.Status = _ =>
        {
            change.TrySetResult(3);
            return Statuses.Settled with { Nodes = [Statuses.Settled.Nodes[0] with { Fault = "it is too old" }] };
        };
        using var lines = new StringWriter();
        using var cluster = new ClusterHttp(new([node.Address]));

        var view = new ProgressLines(lines, new HastyClock());
        await new SettleWatch(new StatusReader(cluster), view, TimeProvider.System)
            .RunAsync(change.Task, new ShardsSettled([]), TimeSpan.FromSeconds(60), CancellationToken.None);

        Assert.Matches("confirm.*n1: it is too old", lines.ToString());
    }

    [Fact]
    public async Task A_wait_that_is_over_says_what_is_missing()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Status = _ => Statuses.Staging;
        using var lines = new StringWriter();

        var failure = await Assert.ThrowsAsync<ChangeFailedException>(() => WatchAsync(node, lines, TimeSpan.FromMilliseconds(100)));

        Assert.Equal(ExitCode.Failed, failure.Code);
        Assert.Matches("configuration 3.* 1 of 2 shards.*s1", failure.Message);
    }

    [Fact]
    public async Task A_wait_for_a_drain_counts_the_replicas_that_leave_and_ends_when_the_nodes_are_gone_or_drained()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Status = before => before switch
        {
            0 => Draining(("n4", 3), ("n5", 1)),
            1 => Draining(("n4", 1), ("n5", 0)),
            _ => Statuses.Settled with { Nodes = [Statuses.Settled.Nodes[0], new NodeRow("n5", null, null, true, false) { IsDrained = true }] },
        };
        using var lines = new StringWriter();

        await WatchAsync(node, lines, TimeSpan.FromSeconds(20), new NodesDrained(new HashSet<string> { "n4", "n5" }));

        Assert.Equal(3, node.Statuses);
        Assert.Matches("^moved away: 4 of 4 replicas \\([0-9]+ replicas/s\\)\\s*$", lines.ToString());
        Assert.Equal("n4 has 1 replicas, n5 has 0 replicas", new NodesDrained(new HashSet<string> { "n4", "n5" }).Missing(Draining(("n4", 1), ("n5", 0)), 3));
    }

    [Fact]
    public void A_wait_for_a_drain_ends_although_a_node_that_the_cluster_has_replaced_is_still_listed() =>
        Assert.Null(new NodesDrained(new HashSet<string> { "n1" }).Missing(Statuses.Settled, 3));

    private static ClusterStatus Draining(params (string Name, int Replicas)[] nodes) => Statuses.Settled with
    {
        Nodes = [.. nodes.Select(node => new NodeRow(node.Name, null, null, true, false) { IsDraining = true, Replicas = node.Replicas })],
    };

    private static async Task WatchAsync(ControllerInProcess node, TextWriter lines, TimeSpan patience, IAwaited? awaited = null)
    {
        using var cluster = new ClusterHttp(new([node.Address]));
        await new SettleWatch(new StatusReader(cluster), new ProgressLines(lines, new StoppedClock()), TimeProvider.System)
            .RunAsync(Task.FromResult(3L), awaited ?? new ShardsSettled([]), patience, CancellationToken.None);
    }

    /// <summary>A line of progress is due whenever it is read.</summary>
    private sealed class HastyClock : TimeProvider
    {
        private long _minutes;

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => 60 * Interlocked.Increment(ref _minutes);
    }

    /// <summary>With a real clock, a slow machine would print lines of progress before the last one.</summary>
    private sealed class StoppedClock : TimeProvider
    {
        public override long GetTimestamp() => 0;
    }
}
