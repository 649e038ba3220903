using ShardedKv.Actors.Status;
using ShardedKv.Cli.Inspection;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Tests.Operations;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

/// <summary>What health, status and drain say about the read-only node n4.</summary>
public class ReadOnlyNodeVerbTests
{
    private static readonly NodeRow Absent = new("n4", null, null, false, false)
    {
        IsReadOnly = true,
        Replicas = 3,
        LagEntries = 120,
        LagMs = 45_000,
    };

    [Fact]
    public async Task An_absent_read_only_node_is_a_warning_and_the_cluster_is_healthy()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Status = _ => With(Absent);
        using var skv = new Skv();

        var (code, output, _) = await skv.RunAsync("health", "--timeout", "60s", "--address", node.HttpAddress);

        Assert.Equal(
            "healthy: 2 of 2 shards are served, 1 of 1 nodes are ready, 0 of 1 read-only nodes are ready\n"
            + "warning: read-only node n4: not reachable from n1. Start it, check the network, "
            + "or run 'skv drain n4' if it will not come back.\n"
            + "warning: read-only node n4: it is 120 entries (45s) behind. It catches up when it is back.\n",
            output);
        Assert.Equal(0, code);
    }

    [Fact]
    public void The_full_disk_of_a_read_only_node_is_a_warning_and_a_short_lag_is_none()
    {
        var status = With(Absent with { Reachable = true, IsDiskFull = true, LagMs = 9_999 });

        Assert.Equal(
            (ExitCode.Ok,
                "healthy: 2 of 2 shards are served, 1 of 1 nodes are ready, 1 of 1 read-only nodes are ready\n"
                + "warning: read-only node n4: its disk is full. Add disk space.\n"),
            HealthVerb.Report(status));
    }

    [Fact]
    public void The_status_marks_a_read_only_node_and_shows_its_lag()
    {
        var status = With(Absent);
        var group = status.Groups[1] with { ReadOnlyReplicas = [new ReplicaRow(9, "n4", "read-only", 2, 5, 5)] };

        var text = StatusTable.Of(status with { Groups = [group] }).ReplaceLineEndings("\n");

        Assert.Contains("no, read-only, 120 entries (45s) behind\n", text, StringComparison.Ordinal);
        Assert.Contains("n1 leader (6), n4 read-only (5)\n", text, StringComparison.Ordinal);
    }

    [Theory, InlineData(true, "Stop it. "), InlineData(false, "")]
    public async Task A_drain_says_that_a_read_only_node_has_left(bool isRunning, string advice)
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Status = asked => asked == 0 ? With(Absent with { Reachable = isRunning }) : Statuses.Settled;
        using var skv = new Skv();

        var (code, _, error) = await skv.RunAsync("drain", "n4", "--address", node.HttpAddress);

        Assert.Equal(
            $"skv: The read-only node n4 has left the cluster. {advice}It can join again with an empty data directory.",
            error.TrimEnd());
        Assert.Equal(0, code);
    }

    private static ClusterStatus With(NodeRow node) =>
        Statuses.Settled with { Nodes = [new NodeRow("n1", null, null, true, true), node] };
}
