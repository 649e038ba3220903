using System.Collections.Immutable;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Cli.Tests.Operations;

/// <summary>Of four nodes, n1 to n3 have g0 and g1, and n1, n3 and n4 have g2. n1 leads them all.</summary>
public sealed class OperationWaitsTests
{
    private static readonly Drain DrainOfN4 = new([new NodeName("n4")]);
    private static readonly Move MoveOfS0 = new(new ShardId(0), new GroupId(2));

    [Fact]
    public void A_drain_names_the_node_that_cannot_take_a_replica()
    {
        var meta = Meta(DrainOfN4);
        var oneFull = StatusOf(meta).Nodes.SetItem(1, Row("n2") with { IsDiskFull = true });

        Assert.Equal("the next step of the meta group's leader", WaitOf(meta, StatusOf(meta)));
        Assert.Equal("a node to take a replica of g2 (n2 is unreachable)", WaitOf(meta, StatusOf(meta, "n2")));
        Assert.Matches("g2.* n2 is full", WaitOf(meta, StatusOf(meta) with { Nodes = oneFull }));
    }

    [Fact]
    public void The_replacement_of_a_node_says_that_no_node_is_free()
    {
        var meta = Meta(DrainOfN4 with { Retirement = Retirement.IsReplaced }, new Drain([new NodeName("n2")]));

        var row = OperationWaits.Of(meta, StatusOf(meta, "n4"))![0];

        Assert.Equal(
            ("replace n4, which has left", "a node to take a replica of g2 (add a node)"),
            (row.Description, row.WaitingFor));
    }

    [Fact]
    public void A_drain_names_its_copy_and_what_holds_that_up()
    {
        var meta = Meta(DrainOfN4);
        var before = meta.Placements[new GroupId(2)];
        var after = before.Next(
            [before.Replicas[0], before.Replicas[1], before.Replicas[2] with { IsLeaving = true }, Replica(99, 2)]);
        meta = meta with { Placements = meta.Placements.SetItem(after.Group, after) };

        Assert.Equal("the copy of g2 to n2 (40 log entries behind)", WaitOf(meta, StatusOf(meta)));
        Assert.Equal("the copy of g2 to n2 (n2 is unreachable)", WaitOf(meta, StatusOf(meta, "n2")));
        Assert.Equal("a leader of g2 (n3 is unreachable, n4 is unreachable)", WaitOf(meta, StatusOf(meta, "n3", "n4")));
        Assert.Equal("a leader of g0 (n2 is unreachable, n3 is unreachable)", WaitOf(meta, StatusOf(meta, "n2", "n3")));
    }

    [Fact]
    public void A_move_names_its_copy_or_a_missing_leader_and_the_next_operation_names_the_move()
    {
        var meta = Meta(MoveOfS0, new Leave([new GroupId(1)]));
        var planned = new Configuration(new ConfigNumber(2), 1, InitialPlan.Spread(1, [new GroupId(2)]));
        meta = meta with { Planned = planned, PlannedFor = meta.Operations[0].Id };
        var copy = new ShardCopyRow(1, 2, 2, true, 9, 3 << 20, false);
        var shard = new ShardRow(0, "", "", 1, "Serving") { Bytes = 8 << 20, Copy = copy };
        var status = StatusOf(meta) with { Shards = [shard] };

        Assert.Equal(
            ["the copy of s0 to g2: 3 MiB of 8 MiB", "an earlier operation (move s0 to g2)"],
            OperationWaits.Of(meta, status)!.Select(row => row.WaitingFor));
        Assert.Equal("a leader of g2 (n3 is unreachable, n4 is unreachable)", WaitOf(meta, StatusOf(meta, "n3", "n4")));
    }

    [Fact]
    public void A_move_counts_copies_that_have_caught_up_as_complete_and_those_that_have_not_begun_as_empty()
    {
        var meta = Meta(new Leave([new GroupId(1)]));
        meta = meta with
        {
            Configurations = [new Configuration(new ConfigNumber(1), 1, InitialPlan.Spread(3, [new GroupId(1)]))],
            Planned = new Configuration(new ConfigNumber(2), 1, InitialPlan.Spread(3, [new GroupId(2)])),
            PlannedFor = meta.Operations[0].Id,
        };

        // Without the prefixes of its keys, each shard has 8 MiB. A new leader has counted only the end of the first.
        var shard = new ShardRow(0, "", "", 1, "Serving") { Bytes = 18 << 20, Keys = 1 << 20 };
        var copy = new ShardCopyRow(1, 2, 2, true, 9, 2 << 20, false);
        var status = StatusOf(meta) with
        {
            Shards =
            [
                shard with { Copy = copy with { IsClose = true } },
                shard with { Shard = 1, Copy = copy },
                shard with { Shard = 2 },
            ],
        };

        Assert.Equal(
            "the copy of s1 to g2, and the copy of s2 to g2: 10 MiB of 24 MiB, about 7 s left",
            OperationWaits.Of(meta, status, copyRate: 2 << 20)![0].WaitingFor);

        var overtaken = copy with { Bytes = 9 << 20 };
        status = status with { Shards = [.. status.Shards.Select(row => row with { Copy = overtaken })] };
        Assert.EndsWith(
            ": 27 MiB copied, and catching up with the clients' writes",
            OperationWaits.Of(meta, status, copyRate: 2 << 20)![0].WaitingFor, StringComparison.Ordinal);
    }

    [Fact]
    public void A_drain_counts_the_copies_that_have_not_begun_and_gives_no_time_while_it_is_held_up()
    {
        var meta = Meta(new Drain([new NodeName("n3")]));
        var before = meta.Placements[new GroupId(2)];
        var after = before.Next(
            [before.Replicas[0], before.Replicas[1] with { IsLeaving = true }, before.Replicas[2], Replica(99, 2)]);
        meta = meta with { Placements = meta.Placements.SetItem(after.Group, after) };
        var shard = new ShardRow(0, "", "", 1, "Serving") { Bytes = 30 << 20 };
        var status = StatusOf(meta) with { Shards = [shard, shard with { Shard = 1, Group = 2 }] };
        var rows = status.Groups[2].Replicas;
        var fetching = status.Groups[2] with { Replicas = rows.SetItem(3, rows[3] with { BytesToFetch = 10 << 20 }) };
        status = status with { Groups = status.Groups.SetItem(2, fetching) };
        var heldUp = status with { Nodes = status.Nodes.SetItem(1, Row("n2") with { IsDiskFull = true }) };

        Assert.Equal("the copy of g2 to n2: 40 MiB to copy", WaitOf(meta, status));
        Assert.Equal(
            "the copy of g2 to n2: 40 MiB to copy, about 20 s left",
            OperationWaits.Of(meta, status, fetchRate: 2 << 20)![0].WaitingFor);
        Assert.Equal(
            "the copy of g2 to n2 (the disk of n2 is full)",
            OperationWaits.Of(meta, heldUp, fetchRate: 2 << 20)![0].WaitingFor);
    }

    [Fact]
    public void A_join_names_the_nodes_that_it_lacks()
    {
        var meta = Meta(new JoinAuto(1, 4));

        Assert.Equal("enough nodes for a new group (n4 is unreachable)", WaitOf(meta, StatusOf(meta, "n4")));
    }

    [Fact]
    public void Pending_answers_are_equal_whatever_they_wait_for()
    {
        OperationAnswer explained = new OperationAnswer.Pending { WaitingFor = "a leader of g2" };

        Assert.Contains(explained, new HashSet<OperationAnswer> { new OperationAnswer.Pending() });
        Assert.NotEqual(new OperationAnswer.OtherOperation(), explained);
    }

    private static string WaitOf(MetaState meta, ClusterStatus status) =>
        OperationWaits.Of(meta, status)![0].WaitingFor;

    private static MetaState Meta(params OperationBody[] pending) => new(
        default,
        new StoreLimits(),
        ShardCount: 1,
        Version: 9,
        Enumerable.Range(1, 4).Select(node => new NodeRecord(new NodeName($"n{node}"), default, "", ""))
            .ToImmutableSortedDictionary(node => node.Name, node => node),
        [new Configuration(new ConfigNumber(1), 1, InitialPlan.Spread(1, [new GroupId(1)]))],
        new[] { PlacementOf(0, 1, 2, 3), PlacementOf(1, 1, 2, 3), PlacementOf(2, 1, 3, 4) }
            .ToImmutableSortedDictionary(placement => placement.Group, placement => placement),
        Epoch: 1,
        EpochHolder: "",
        NextGroup: 3,
        NextReplica: 100)
    {
        Operations =
            [.. pending.Select(body => new Operation(new(Guid.NewGuid()), body, [], OperationPending.Instance))],
    };

    private static Placement PlacementOf(int group, params int[] nodes) =>
        new(new GroupId(group), 1, [.. nodes.Select(node => Replica((10 * group) + node, node))]);

    private static ReplicaPlacement Replica(int number, int node) =>
        new(new ReplicaId(number), new NodeName($"n{node}"), default);

    private static NodeRow Row(string node) => new(node, null, null, true, false);

    /// <summary>Replica 99 is a learner. A group with two nodes down has no leader.</summary>
    private static ClusterStatus StatusOf(MetaState meta, params string[] down)
    {
        var nodes = meta.Nodes.Keys.Select(node => Row(node.Value) with { Reachable = !down.Contains(node.Value) });
        return new ClusterStatus(null, 1, [.. nodes], [.. meta.Placements.Values.Select(GroupOf)], []);

        GroupRow GroupOf(Placement placement)
        {
            var leader = placement.Replicas.Count(replica => down.Contains(replica.Node.Value)) < 2 ? "n1" : null;
            return new GroupRow(placement.Group.Value, leader, 1, 1, 1, [.. placement.Replicas.Select(RowOf)]);
        }

        static ReplicaRow RowOf(ReplicaPlacement placed) =>
            new(placed.Replica.Value, placed.Node.Value, placed.Replica.Value == 99 ? "learner" : "follower", 1, 1, 1)
            {
                IsLeaving = placed.IsLeaving,
                Behind = 40,
            };
    }
}
