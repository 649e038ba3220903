using System.Text.Json.Nodes;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Inspection;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Tests.Operations;
using ShardedKv.Cli.Tests.Processes;
using ShardedKv.Core.Health;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Cli.Tests.Verbs;

public class HealthVerbTests
{
    private const string Election = "An election takes a few seconds, and needs a majority of the group's nodes.";

    private static readonly ClusterStatus Leaderless = Statuses.Settled with { Groups = [Statuses.Settled.Groups[0], Statuses.Settled.Groups[1] with { LeaderNode = null }, Statuses.Settled.Groups[2]] };

    [Fact]
    public void A_verdict_has_a_word_a_code_and_its_reasons()
    {
        var noMeta = Statuses.Settled with { Groups = [Statuses.Settled.Groups[0] with { LeaderNode = null }, .. Statuses.Settled.Groups[1..]] };

        Assert.Equal((ExitCode.Ok, "healthy: 2 of 2 shards are served, 1 of 1 nodes are ready\n"), HealthVerb.Report(Statuses.Settled));
        Assert.Equal((ExitCode.Ok, "healthy: 2 of 2 shards are served, 1 of 1 nodes are ready\n"), HealthVerb.Report(Statuses.Staging));
        Assert.Equal(
            (ExitCode.Failed,
                "degraded: 2 of 2 shards are served, 0 of 1 nodes are ready\nn1: away. If this lasts, see its log.\n"),
            HealthVerb.Report(Statuses.Settled, NotReady(("n1", "away"))));
        Assert.Equal(
            (ExitCode.Failed,
                $"degraded: 2 of 2 shards are served, 1 of 1 nodes are ready\nwithout a leader: g0. {Election}\n"),
            HealthVerb.Report(noMeta));
        Assert.Equal(
            (ExitCode.Unavailable,
                $"unavailable: 1 of 2 shards are served, 1 of 1 nodes are ready\nwithout a leader: g1. {Election}\n"),
            HealthVerb.Report(Leaderless));
        Assert.Equal(
            (ExitCode.Unavailable, "unavailable: 0 of 0 shards are served, 0 of 0 nodes are ready\n"
                + "the node that answered does not know the shards yet. If this lasts, see that node's log.\n"),
            HealthVerb.Report(ClusterStatus.Unknown));
    }

    [Fact]
    public void A_security_warning_is_printed_once_for_all_its_nodes_and_does_not_change_the_verdict()
    {
        var exposed = Statuses.Settled.Nodes[0] with { SecurityWarning = "It has no TLS." };
        var status = Statuses.Settled with { Nodes = [exposed, exposed with { Name = "n2" }] };

        var verdict = HealthVerb.Report(status);

        Assert.Equal(
            (ExitCode.Ok, "warning: n1, n2: It has no TLS. See the manual's page on security."),
            (verdict.Code, verdict.Text.Split('\n')[1]));
    }

    [Fact]
    public void A_member_that_was_declared_dead_is_named_and_the_cluster_is_healthy()
    {
        var at = new DateTimeOffset(2026, 3, 2, 15, 7, 31, TimeSpan.FromHours(1));
        var status = Statuses.Settled with { DeadMembers = [new DeadMemberRow("akka.tcp://shop@shop3:9080", at, "it was silent")] };

        var verdict = HealthVerb.Report(status);

        Assert.Equal(ExitCode.Ok, verdict.Code);
        Assert.Matches(
            "^note: akka.tcp://shop@shop3:9080 .*dead.* 2026-03-02 14:07:31 UTC.*silent", verdict.Text.Split('\n')[1]);
        Assert.Equal(verdict, HealthVerb.Report(status, now: at.AddHours(23)));
        Assert.Equal(HealthVerb.Report(Statuses.Settled), HealthVerb.Report(status, now: at.AddHours(25)));
    }

    [Fact]
    public void A_cluster_that_cannot_lose_another_node_is_degraded()
    {
        var status = Statuses.Settled with { RedundancyWarning = "the loss of one more node would stop g1" };

        var verdict = HealthVerb.Report(status);

        Assert.Equal(ExitCode.Failed, verdict.Code);
        Assert.Matches("do not stop another node.* g1", verdict.Text.Split('\n')[1]);
    }

    [Fact]
    public async Task A_cluster_with_a_stopping_node_is_degraded()
    {
        await using var node = await ControllerInProcess.StartAsync();
        var stopping = new NodeRow("n1", null, null, true, true) { IsStopping = true };
        node.Status = _ => Statuses.Settled with { Nodes = [stopping] };

        Assert.Equal(1, await RunAsync(node, "health"));
    }

    [Fact]
    public async Task Programs_get_the_verdict_and_the_codes_as_JSON()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Status = _ => Leaderless;
        using var skv = new Skv();

        var (code, output, _) = await skv.RunAsync("health", "--json", "--timeout", "60s", "-a", node.HttpAddress);

        var health = JsonNode.Parse(output)!;
        Assert.Equal((4, "unavailable"), (code, (string?)health["verdict"]));
        Assert.Contains(health["findings"]!.AsArray(), finding => (string?)finding!["code"] == "no-leader");
    }

    [Fact]
    public async Task A_node_without_a_cluster_says_what_it_waits_for()
    {
        await using var node = await ControllerInProcess.StartAsync();
        node.Health = new NodeHealth.NotServing("waiting for more nodes");
        using var skv = new Skv();

        var (code, output, _) = await skv.RunAsync(["health", "--timeout", "60s", "--address", node.HttpAddress]);

        Assert.Equal(4, code);
        Assert.Contains("waiting for more nodes", output.Split('\n')[1], StringComparison.Ordinal);
    }

    [Fact]
    public void Nobody_is_told_to_start_or_recover_the_nodes_of_a_cluster_that_has_yielded()
    {
        var self = new NodeRow("n4", null, null, true, true) { Fault = YieldReason.Of(Guid.Empty) };
        var status = Leaderless with { Nodes = [new NodeRow("n1", null, null, false, false), self] };

        Assert.Equal(
            (ExitCode.Unavailable, "unavailable: 0 of 2 nodes are ready\n"
                + "This cluster was created by accident beside an older one, and has stopped serving. "
                + "See the manual's page on recovery.\n"
                + "n1: away. If this lasts, see its log.\nn4: stopped. If this lasts, see its log.\n"),
            HealthVerb.Report(status, NotReady(("n1", "away"), ("n4", "stopped"))));
    }

    [Fact]
    public void Nobody_is_told_to_start_a_node_that_the_cluster_is_replacing()
    {
        var left = new NodeRow("n2", null, null, false, false)
        {
            IsDraining = true,
            IsBeingReplaced = true,
            Replicas = 2,
        };
        var status = Statuses.Settled with { Nodes = Statuses.Settled.Nodes.Add(left) };

        Assert.Matches("1 of 2 .*n1.*replacing n2", HealthVerb.Report(status).Text.Split('\n')[1]);
        Assert.Contains("no, being replaced: 2 replicas left", StatusTable.Nodes(status), StringComparison.Ordinal);
    }

    /// <summary>Who empties the next disk by then loses what only two replicas had.</summary>
    [Fact]
    public void While_a_replaced_disk_is_filled_the_cluster_is_degraded_and_while_a_replica_moves_it_is_not()
    {
        var (first, second) = (new ReplicaRow(4, "n1", "leader", 2, 7, 6), new ReplicaRow(5, "n2", "follower", 2, 7, 6));
        var comes = new ReplicaRow(7, "n4", "learner", 2, 7, 0) { Behind = 7 };
        var goes = new ReplicaRow(6, "n3", "follower", 2, 7, 6) { IsLeaving = true };

        Assert.Equal(
            (ExitCode.Failed, "degraded: 2 of 2 shards are served, 1 of 1 nodes are ready\n"
                + "do not wipe any node until the cluster is healthy: g1 has 2 of 3 copies. "
                + "The copies are made up once their nodes run and have disk space; "
                + "see those nodes' logs if this lasts.\n"),
            HealthVerb.Report(With(first, second, goes with { Role = null }, comes)));
        Assert.Equal(
            (ExitCode.Ok, "healthy: 2 of 2 shards are served, 1 of 1 nodes are ready\n"), HealthVerb.Report(With(first, second, goes, comes)));
    }

    [Fact]
    public void A_new_replica_that_no_leader_has_reached_is_no_copy()
    {
        var status = With(
            new ReplicaRow(4, "n1", null, null, null, null) { IsLeaving = true },
            new ReplicaRow(5, "n2", null, null, null, null),
            new ReplicaRow(6, "n3", "candidate", 2, 7, 6),
            new ReplicaRow(7, "n4", "follower", null, null, null));

        Assert.Equal(
            ["g1 has 1 of 3 copies"],
            Serving.Incomplete(status with { Groups = [status.Groups[1] with { LeaderNode = null }] }));
    }

    [Fact]
    public async Task A_status_ends_with_what_a_client_would_meet_and_its_parts_are_lists()
    {
        await using var node = await ControllerInProcess.StartAsync();

        node.Status = _ => Statuses.Settled;
        Assert.Equal(0, await RunAsync(node, "status"));
        node.Status = _ => Leaderless;
        Assert.Equal((4, 4, 0, 0), (await RunAsync(node, "status"), await RunAsync(node, "status", "--json"), await RunAsync(node, "groups"), await RunAsync(node, "shards")));
        node.Status = _ => ClusterStatus.Unknown;
        Assert.Equal(4, await RunAsync(node, "status"));
    }

    [Fact]
    public void A_shard_whose_group_has_no_leader_is_not_counted_as_served() => Assert.Equal(
        ["2 shards, 1 serving", "  g1 has no leader: its 1 shard is not served", ""], StatusTable.Of(Leaderless).Split(Environment.NewLine)[^3..]);

    [Fact]
    public void A_frozen_shard_is_not_served()
    {
        var shards = Statuses.Staging.Shards;
        var status = Statuses.Staging with { Shards = [shards[0], shards[1] with { IsFrozen = true }] };

        Assert.Equal(
            (ExitCode.Unavailable, "unavailable: 1 of 2 shards are served, 1 of 1 nodes are ready\n"
                + "not served until the move from g1 to g2 ends: s1. "
                + "Check that both groups have a leader and room on their disks.\n"),
            HealthVerb.Report(status));
    }

    [Fact]
    public void A_relayed_link_is_a_warning_that_does_not_change_the_verdict()
    {
        var status = Statuses.Settled with { LinkWarnings = ["a link is relayed"] };

        var (code, text) = HealthVerb.Report(status);

        Assert.Equal(
            (ExitCode.Ok, "warning: a link is relayed. Check the network between them."), (code, text.Split('\n')[1]));
        Assert.Contains("warning: a link is relayed", StatusTable.Of(status).Split(Environment.NewLine));
    }

    [Fact]
    public async Task Asked_at_an_isolated_node_skv_asks_the_others_and_calls_none_of_them_dead()
    {
        await using var majority = await ControllerInProcess.StartAsync();
        await using var isolated = await ControllerInProcess.StartAsync();
        NodeRow[] nodes =
        [
            new("n1", majority.HttpAddress, null, true, true), new("n2", null, null, true, false),
            new("n3", isolated.HttpAddress, null, false, false),
        ];
        var alone = Leaderless with
        {
            Nodes = [.. nodes.Select(node => node with { Reachable = !node.Reachable, Self = !node.Reachable })],
        };
        majority.Status = _ => Statuses.Settled with { Nodes = [.. nodes] };
        isolated.Status = _ => alone;
        isolated.Health = new NodeHealth.NotServing("this node knows no leader");
        using var skv = new Skv();

        var (code, output, _) = await skv.RunAsync(["health", "--timeout", "60s", "--address", isolated.HttpAddress]);

        Assert.StartsWith(
            "degraded: 2 of 2 shards are served, 2 of 3 nodes are ready\n"
            + "n3 is running, but not reachable from n1. Check the network between them.\n",
            output,
            StringComparison.Ordinal);
        Assert.Equal(1, code);
        Assert.DoesNotMatch("down|recover", HealthVerb.Report(alone).Text);
        Assert.Contains(
            "no, running but not reachable from n3", StatusTable.Nodes(alone, ["n1"]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Health_points_to_the_manual_when_skv_reaches_no_majority_either()
    {
        await using var node = await ControllerInProcess.StartAsync();
        string[] names = ["n1", "n2", "n3"];
        node.Status = _ => Leaderless with
        {
            Nodes = [.. names.Select(name => new NodeRow(name, null, null, name == "n1", name == "n1"))],
            Groups = Leaderless.Groups.SetItem(1, Leaderless.Groups[1] with
            {
                Replicas = [.. names.Select((name, id) => new ReplicaRow(id, name, null, null, null, null))],
            }),
        };
        using var skv = new Skv();

        var (code, output, _) = await skv.RunAsync(["health", "--timeout", "60s", "--address", node.HttpAddress]);

        Assert.Equal(4, code);
        Assert.Contains("see the manual's page on faults", output, StringComparison.Ordinal);
        Assert.DoesNotMatch("down|dead|recover", output);
    }

    private static HealthProbes NotReady(params (string Node, string Reason)[] nodes) =>
        new() { Readiness = nodes.ToDictionary(one => one.Node, one => (string?)one.Reason) };

    /// <summary>The first group has these replicas.</summary>
    private static ClusterStatus With(params ReplicaRow[] replicas) =>
        Statuses.Settled with { Groups = [Statuses.Settled.Groups[0], Statuses.Settled.Groups[1] with { Replicas = [.. replicas] }, Statuses.Settled.Groups[2]] };

    private static Task<int> RunAsync(ControllerInProcess node, params string[] words) => CommandLine.RunAsync([.. words, "-a", node.HttpAddress]);
}
