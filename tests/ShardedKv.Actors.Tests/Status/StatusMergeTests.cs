using System.Collections.Immutable;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Health;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Tests.Status;

/// <summary>One picture of reports that were made at different moments, by replicas that know different things.</summary>
public sealed class StatusMergeTests
{
    private static readonly NodeName[] Nodes = [new("n1"), new("n2"), new("n3")];

    [Fact]
    public void A_staging_shard_says_how_far_its_leader_has_copied_it()
    {
        var status = Merge(
            Report("n1", Row(1, "leader", configuration: 2) with { Frozen = [1] }, Row(2, "follower", configuration: 2) with { Copies = [Copy(rows: 0)] }),
            Report("n2", Row(1, "follower", configuration: 2) with { Frozen = [1] }, Row(2, "leader", configuration: 2) with { Copies = [Copy(rows: 40)] }));

        Assert.Equal("Staging", status.Shards[1].State);
        Assert.Equal(new ShardCopyRow(1, 2, 2, false, 40, 4096, true) { Progress = "4 KiB" }, status.Shards[1].Copy);
        Assert.Null(status.Shards[0].Copy);
        Assert.Equal(1, Assert.Single(status.Groups[0].Frozen));
        Assert.Equal([2L, 2L], status.Groups.Select(group => group.Configuration!.Value));
    }

    [Fact]
    public void A_replica_that_fetches_its_store_again_says_how_far_it_is_in_the_status_and_in_health()
    {
        var fetching = Row(1, "fetching", configuration: 2);
        var fetches = new TransferReport([new TransferRow(1, NumberOf(1, "n1"), 1 << 20, 4 << 20, 1 << 20)], null);
        var report = NodeReport.Decode((Report("n1", fetching) with { Fetches = fetches }).Encode());

        var status = Merge(report, Report("n2", Row(1, "leader", configuration: 2)));

        Assert.Equal(3 << 20, status.Groups[0].Replicas[0].BytesToFetch);
        Assert.Equal(
            "g1 has 1 of 3 copies (n1 has fetched 1 MiB of 4 MiB, about 3 s left)", Serving.Incomplete(status).First());
    }

    [Fact]
    public void A_copy_whose_configuration_its_group_has_not_applied_is_announced_only()
    {
        var status = Merge(Report("n2", Row(2, "leader", configuration: 1) with { Copies = [Copy(rows: 40)] }));

        Assert.True(status.Shards[1].Copy!.IsAnnounced);
    }

    /// <summary>A follower lags: it has not served what the leader serves, and has not collected what the leader has.</summary>
    [Fact]
    public void A_group_is_judged_by_its_replica_that_has_applied_the_most()
    {
        var status = Merge(
            Report("n1", Row(1, "follower", configuration: 2, applied: 8) with { Frozen = [1] }, Row(2, "follower", configuration: 2, applied: 8)),
            Report("n2", Row(1, "leader", configuration: 2, applied: 9), Row(2, "leader", configuration: 2, applied: 9, serving: 1)));

        Assert.Equal("Serving", status.Shards[1].State);
        Assert.Empty(status.Groups[0].Frozen);
    }

    /// <summary>Each replica still knows what it would serve.</summary>
    [Fact]
    public void No_shard_is_served_by_a_group_without_a_leader()
    {
        var status = Merge(
            Report("n1", Row(1, "candidate", configuration: 2, serving: 0) with { Leader = null }, Row(2, "follower", configuration: 2, serving: 1)));

        Assert.Equal(["Leaderless", "Serving"], status.Shards.Select(shard => shard.State));
    }

    [Fact]
    public void A_read_only_node_is_listed_apart_from_the_voters_and_has_a_lag_even_while_it_is_absent()
    {
        var (meta, placed) = (Meta(), PlacementOf(1));
        var record = new NodeRecord(Nodes[2], default, "", "") { IsReadOnly = true, Zone = "west" };
        placed = placed with { Replicas = placed.Replicas[..2], ReadOnly = [placed.Replicas[2]] };
        meta = meta with
        {
            Nodes = meta.Nodes.Add(record.Name, record),
            Placements = meta.Placements.Clear().Add(placed.Group, placed),
        };
        var members = new MembersRow([3, 4], [5], true, 1, [new BehindRow(5, 7)]);
        var leader = Report("n2", Row(1, "leader", configuration: 2) with { Members = members }) with
        {
            ReadOnlyLags = [new ReadOnlyLag("n3", 7, 4_000)],
        };

        var absent = Merge(meta, NodeReport.Decode(leader.Encode()));
        var present = Merge(meta, leader, Report("n3", Row(1, "follower", configuration: 2, applied: 6)));

        var node = absent.Nodes[2];
        Assert.Equal((true, "west", false, 1), (node.IsReadOnly, node.Zone, node.Reachable, node.Replicas));
        Assert.Equal((7, 4_000), (node.LagEntries!.Value, node.LagMs!.Value));
        Assert.Equal(["n1", "n2"], present.Groups[0].Replicas.Select(replica => replica.Node));
        Assert.Equal("read-only", Assert.Single(present.Groups[0].ReadOnlyReplicas).Role);
        Assert.Equal(3, present.Nodes[2].LagEntries);
    }

    [Fact]
    public void Plans_operations_and_leaving_groups_are_those_of_g0()
    {
        var meta = Meta() with
        {
            Planned = new Configuration(new ConfigNumber(3), 1, InitialPlan.Spread(2, [new GroupId(2)])),
            Operations =
            [
                new Operation(new RequestId(Guid.NewGuid()), new Leave([new GroupId(1)]), [], new OperationDone(new ConfigNumber(2))),
                new Operation(new RequestId(Guid.NewGuid()), new Leave([new GroupId(1)]), [], OperationPending.Instance),
            ],
            Left = ImmutableSortedDictionary<GroupId, ConfigNumber>.Empty.Add(new GroupId(1), new ConfigNumber(2)),
        };

        var status = Merge(meta);

        Assert.Equal((2, 3, 1), (status.ConfigurationNumber, status.PlannedNumber!.Value, status.PendingOperations));
        Assert.Equal([true, false], status.Groups.Select(group => group.IsLeaving));
        Assert.Equal(["Unknown", "Unknown"], status.Shards.Select(shard => shard.State));
        Assert.Null(status.Groups[0].Configuration);
    }

    /// <summary>g1's r5 on n3 leaves for r9, which n3 got, too, and is still being removed there as r5.</summary>
    [Fact]
    public void Learners_say_how_far_they_are_and_what_is_left_of_another_replica_is_not_taken_for_it()
    {
        var placed = PlacementOf(1);
        var meta = Meta();
        meta = meta with
        {
            Placements = meta.Placements.SetItem(placed.Group, placed.Next(
            [
                placed.Replicas[0], placed.Replicas[1], placed.Replicas[2] with { IsLeaving = true },
                new ReplicaPlacement(new ReplicaId(9), Nodes[2], new DirectoryId(Guid.NewGuid())),
            ])),
        };
        var leader = Row(1, "leader", configuration: 2) with { Members = new MembersRow([3, 4, 5], [9], true, 2, [new BehindRow(9, 40)]) };

        var behind = Merge(meta, Report("n2", leader), Report("n3", Row(1, "follower", configuration: 2)));
        var there = Merge(meta, Report("n2", leader), Report("n3", Row(1, "follower", configuration: 1, applied: 4) with { Replica = 4 }));

        Assert.Equal([false, false, true, false], behind.Groups[0].Replicas.Select(replica => replica.IsLeaving));
        Assert.Equal([null, "leader", "follower", null], behind.Groups[0].Replicas.Select(replica => replica.Role));
        Assert.Equal([null, "leader", null, "learner"], there.Groups[0].Replicas.Select(replica => replica.Role));
        Assert.Equal([null, null, null, 40], there.Groups[0].Replicas.Select(replica => replica.Behind));
    }

    [Fact]
    public void Nodes_say_how_many_replicas_they_hold_and_that_they_are_drained()
    {
        var meta = Meta() with
        {
            Nodes = ImmutableSortedDictionary<NodeName, NodeRecord>.Empty.Add(Nodes[0], new NodeRecord(Nodes[0], default, "", "")).Add(Nodes[1], new NodeRecord(Nodes[1], default, "", "")),
            Operations = [new Operation(new RequestId(Guid.NewGuid()), new Drain([Nodes[1]]), [], OperationPending.Instance)],
            Drained = [new DrainedNode(Nodes[2], default)],
        };

        var status = Merge(meta);

        Assert.Equal([(2, false, false), (2, true, false), (2, false, true)], status.Nodes.Select(node => (node.Replicas, node.IsDraining, node.IsDrained)));
    }

    /// <summary>Of a program that does not know hand-off.</summary>
    [Fact]
    public void A_report_without_copies_is_one_of_no_copies()
    {
        var text = """{"Node":"n1","HttpAddress":"","RemotingAddress":"","Replicas":[{"Group":1,"Replica":3,"Role":"leader","Term":1,"Leader":"n1","Commit":1,"Applied":1,"Configuration":2,"Serving":[0]}]}"""u8;

        var status = Merge(NodeReport.Decode(text));

        Assert.Equal(["Serving", "Unknown"], status.Shards.Select(shard => shard.State));
        Assert.Empty(status.Groups[0].Frozen);
    }

    [Fact]
    public void A_move_of_shards_is_still_shown_when_the_node_that_made_it_has_stopped()
    {
        var meta = Meta();
        meta = meta with
        {
            Placements = meta.Placements.Add(MetaState.MetaGroup, PlacementOf(0)),
            Operations = [Moved("first"), Moved(reason: null), Moved("second"), Moved("second")],
        };
        var second = new BalanceMoveRow { At = DateTimeOffset.UnixEpoch, Reason = "second" };
        var leader = Report("n2", Row(0, "leader", configuration: 2)) with
        {
            BalanceState = "Balanced.",
            BalanceMoves = [second],
        };

        var moves = Merge(meta, leader).Balance!.Moves;

        Assert.Equal(
            [(second.At, "second"), (null, "second"), (null, "first")], moves.Select(move => (move.At, move.Reason)));

        static Operation Moved(string? reason) =>
            new(default, new Move(new ShardId(1), new GroupId(2)) { Reason = reason }, [], new OperationPending());
    }

    [Fact]
    public void A_node_that_has_left_the_cluster_is_listed_only_while_it_answers()
    {
        var meta = Meta() with { Placements = ImmutableSortedDictionary<GroupId, Placement>.Empty, Configurations = [] };

        Assert.Equal(["n1", "n3"], Merge(meta, Report("n1"), Report("n3")).Nodes.Select(node => node.Name));
    }

    [Fact]
    public void A_shard_is_frozen_five_seconds_after_it_got_a_group_that_does_not_serve_it()
    {
        var (frozen, configurations) = (new FrozenShards(), Meta().Configurations);
        var status = Merge(Report(
            "n2",
            Row(1, "leader", 2, serving: 0) with { Frozen = [1] },
            Row(2, "leader", 2) with { Copies = [Copy(0)] }));
        frozen.Update(configurations[0], new MonotonicTime(0));
        frozen.Update(configurations[1], new MonotonicTime(60_000));

        Assert.Equal([false, false], At(64_999));
        Assert.Equal([false, true], At(65_000));

        bool[] At(long time)
        {
            frozen.Update(configurations[1], new MonotonicTime(time));
            return [.. frozen.Mark(status).Shards.Select(shard => shard.IsFrozen)];
        }
    }

    /// <param name="count">A fourth node could relay in place of the third.</param>
    [Theory]
    [InlineData(3, 0, false, true), InlineData(4, 10_000, false, false), InlineData(4, 0, true, false)]
    [InlineData(3, 10_000, false, true), InlineData(3, 0, true, true)]
    public void A_relayed_link_halts_a_rollout_only_if_a_majority_needs_its_relay(
        int count, long time, bool isCut, bool halts)
    {
        const string Loss = "the loss of n3 would stop g1, g2, because other nodes reach each other only through it";
        NodeName[] names = [.. Enumerable.Range(1, count).Select(number => new NodeName($"n{number}"))];
        var meta = Meta() with
        {
            Nodes = names.ToImmutableSortedDictionary(name => name, name => new NodeRecord(name, default, "", "")),
        };
        var map = names.Where(name => name != names[2]).Aggregate(
            new LinkMap(names[2]),
            (known, name) => known.With(name, new LinkState(null, null, true)).WithReport(name, LinksOf(name)));
        var network = new NetworkHealth();

        network.Update(meta, map, new MonotonicTime(0));
        network.Update(meta, map with { }, new MonotonicTime(time));

        Assert.Equal(halts ? Loss : null, network.Fragility);
        Assert.Matches("n1 and n2 .* through n3$", Assert.Single(network.Warnings));

        ImmutableSortedDictionary<NodeName, LinkState> LinksOf(NodeName from) =>
            names.Where(to => to != from).ToImmutableSortedDictionary(
                to => to,
                to => names.Take(2).Contains(from) && names.Take(2).Contains(to)
                    ? new LinkState(names[2], null, false) { IsCut = isCut }
                    : new LinkState(null, null, true));
    }

    [Fact]
    public void A_new_node_that_has_died_in_its_copy_is_no_missing_voter_and_can_be_drained()
    {
        var status = WithDeadNewcomer(voters: [3, 4, 5], learners: [6]);

        Assert.Null(status.RedundancyWarning);
        Assert.Equal([false, false, false, true], status.Groups[0].Replicas.Select(replica => replica.IsNonVoter));
        Assert.Matches("1 of 4 .*n1.* n4.*skv drain n4", $"{Assert.Single(HealthEvaluator.Of(status).Findings)}");
    }

    [Fact]
    public void A_new_node_that_has_died_as_a_voter_leaves_no_node_to_spare() =>
        Assert.Matches("stop g1.* n4", WithDeadNewcomer(voters: [3, 4, 5, 6], learners: []).RedundancyWarning);

    [Theory, InlineData(true), InlineData(false)]
    public void A_drained_node_counts_as_drained_only_with_the_data_directory_that_it_had(bool isSame)
    {
        var directory = Guid.NewGuid();
        var meta = Meta() with { Drained = [new DrainedNode(Nodes[2], new DirectoryId(directory))] };

        var status = Merge(meta, Report("n3") with { Incarnation = isSame ? directory : Guid.NewGuid() });

        Assert.Equal(isSame, status.Nodes[2].IsDrained);
    }

    [Fact]
    public void A_node_that_reports_that_it_is_not_ready_degrades_the_cluster()
    {
        ReplicaReportRow[] rows =
            [Row(1, "follower", configuration: 2, serving: 0), Row(2, "follower", configuration: 2, serving: 1)];
        var behind = Report("n3", rows) with { IsReady = false, NotReadyReason = "it is catching up" };

        var health = HealthEvaluator.Of(Merge(Report("n1", rows), Report("n2", rows), behind));

        Assert.Equal("degraded", health.Verdict);
        Assert.Equal("n3: it is catching up", Assert.Single(health.Findings).Text);
    }

    /// <summary>The replica 6 on n4, which does not answer, was to succeed the replica 5 on n3.</summary>
    private static ClusterStatus WithDeadNewcomer(ImmutableArray<long> voters, ImmutableArray<long> learners)
    {
        var placed = PlacementOf(1);
        var newcomer = new ReplicaPlacement(new ReplicaId(6), new NodeName("n4"), default);
        placed = placed with { Replicas = [.. placed.Replicas[..2], placed.Replicas[2] with { IsLeaving = true }, newcomer] };
        var meta = Meta() with
        {
            Nodes = placed.Replicas.ToImmutableSortedDictionary(
                one => one.Node, one => new NodeRecord(one.Node, one.Incarnation, "", "")),
            Configurations = Meta().Configurations[..1],
            Placements = Meta().Placements.Clear().Add(placed.Group, placed),
        };
        var follower = Row(1, "follower", configuration: 1, serving: [0, 1]);
        var leader = follower with { Role = "leader", Members = new MembersRow(voters, learners, true, 1, []) };
        NodeReport[] reports = [Report("n1", follower), Report("n2", leader), Report("n3", follower)];
        return StatusMerge.Of(
            Nodes[0], meta.Cluster, meta, [.. meta.Nodes.Keys.Select(node => (node, "", (string?)null))],
            reports.ToDictionary(report => new NodeName(report.Node)));
    }

    private static ClusterStatus Merge(params NodeReport[] reports) => Merge(Meta(), reports);

    private static ClusterStatus Merge(MetaState meta, params NodeReport[] reports) => StatusMerge.Of(
        Nodes[0], meta.Cluster, meta, [.. Nodes.Select(node => (node, "", (string?)null))], reports.ToDictionary(report => new NodeName(report.Node)));

    /// <summary>In configuration 2, g1 has shard 0 and g2 shard 1.</summary>
    private static MetaState Meta() => new(
        new ClusterId(Guid.NewGuid()),
        new StoreLimits(),
        2,
        9,
        ImmutableSortedDictionary<NodeName, NodeRecord>.Empty,
        [
            new Configuration(new ConfigNumber(1), 1, InitialPlan.Spread(2, [new GroupId(1)])),
            new Configuration(new ConfigNumber(2), 1, InitialPlan.Spread(2, [new GroupId(1), new GroupId(2)])),
        ],
        ImmutableSortedDictionary<GroupId, Placement>.Empty.Add(new GroupId(1), PlacementOf(1)).Add(new GroupId(2), PlacementOf(2)),
        1,
        "",
        3,
        12);

    private static Placement PlacementOf(int group) => new(
        new GroupId(group),
        1,
        [.. Nodes.Select((node, at) => new ReplicaPlacement(new ReplicaId((3 * group) + at), node, new DirectoryId(Guid.NewGuid())))]);

    private static NodeReport Report(string node, params ReplicaReportRow[] rows) =>
        new(node, "", "", [.. rows.Select(row => row with { Replica = row.Replica + NumberOf(row.Group, node) })]);

    private static long NumberOf(int group, string node) => (3 * group) + Array.IndexOf(Nodes, new NodeName(node));

    private static ReplicaReportRow Row(int group, string role, long configuration, long applied = 9, params int[] serving) =>
        new(group, 0, role, 3, "n2", 9, applied, configuration, [.. serving]);

    private static CopyRow Copy(long rows) => new(1, 2, 1, false, rows, 4096, true);
}
