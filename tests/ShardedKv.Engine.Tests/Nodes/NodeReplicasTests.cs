using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using static ShardedKv.Engine.Tests.Nodes.HostedNode;

namespace ShardedKv.Engine.Tests.Nodes;

/// <summary>Which replicas a node hosts, and what becomes of each.</summary>
public sealed class NodeReplicasTests
{
    [Theory]
    [InlineData(0, "record r1, begin g0-r1-1 and campaign")]
    [InlineData(1, "record r2, begin g0-r2-1")]
    public void A_founder_hosts_its_replica_of_g0_at_once_and_the_first_stands_for_election(int at, string done)
    {
        var node = new HostedNode();

        node.Replicas.Enter(Founded(at, Incarnation));

        Assert.Equal(done, string.Join(", ", node.Done()));
    }

    [Fact]
    public void A_node_that_lost_the_directory_that_it_founded_the_cluster_with_hosts_nothing_of_its_own()
    {
        var node = new HostedNode();

        node.Replicas.Enter(Founded(0, new DirectoryId(new Guid(1, 1, 0, new byte[8]))));

        Assert.Empty(node.Done());
    }

    /// <summary>Each record takes a sync: a group need not wait for those of all others.</summary>
    [Fact]
    public void What_is_placed_here_begins_one_after_the_other()
    {
        var node = new HostedNode();
        var elsewhere = new Placement(new GroupId(2), 1, [new ReplicaPlacement(new ReplicaId(5), Name, default)]);

        node.Replicas.Apply(State(9, 4, Placed(1, 4, 7), elsewhere, Placed(3, 6, 8)));

        Assert.Equal(["record r4", "begin g1-r4-1 and campaign", "record r6", "begin g3-r6-1 and campaign"], node.Done());
        node.Replicas.Tick();
        Assert.Empty(node.Done());
    }

    [Fact]
    public void What_the_disk_refuses_is_tried_again_unless_nobody_would()
    {
        var node = new HostedNode { DiskIsFull = true };
        node.Replicas.Enter(Founded(0, Incarnation));
        Assert.Equal(["cannot go on"], node.Done());

        node.Replicas.Apply(State(9, 2, Placed(1, 4)));
        Assert.Equal(["cannot record r4"], node.Done());
        node.DiskIsFull = false;
        node.Replicas.Tick();

        Assert.Equal(["record r4", "begin g1-r4-1 and campaign"], node.Done());
    }

    [Fact]
    public void A_replica_that_is_placed_no_more_stops_before_its_journal_is_deleted_and_the_rest_goes_last()
    {
        var node = Hosting(Placed(1, 4));

        node.Replicas.Apply(State(9, 2, Placed(1, 5)));
        Assert.Equal(["stop g1-r4-1"], node.Done());
        Assert.Equal(["delete the journal of r4"], node.End(1));
        node.Replicas.Tick();
        Assert.Empty(node.Done());
        node.Replicas.JournalRemoved(new GroupId(1), new ReplicaId(4), isGone: true);

        Assert.Equal(["remove r4", "record r5", "begin g1-r5-1 and campaign"], node.Done());
    }

    [Fact]
    public void A_journal_or_disk_that_refuses_to_delete_is_asked_again_with_the_next_tick_and_not_before()
    {
        var node = new HostedNode { DiskIsFull = true };
        node.Kept(1, 4);
        node.Replicas.Apply(State(9, 2));
        Assert.Equal(["delete the journal of r4"], node.Done());

        node.Replicas.JournalRemoved(new GroupId(1), new ReplicaId(4), isGone: false);
        Assert.Empty(node.Done());
        node.Replicas.Tick();
        Assert.Equal(["delete the journal of r4"], node.Done());
        node.Replicas.JournalRemoved(new GroupId(1), new ReplicaId(4), isGone: true);
        Assert.Equal(["cannot remove r4"], node.Done());
        node.Replicas.Tick();

        Assert.Equal(["delete the journal of r4"], node.Done());
    }

    /// <summary>Some of its events may be gone, and with them what it has promised.</summary>
    [Fact]
    public void What_has_begun_to_be_removed_is_removed_even_where_an_older_state_places_it()
    {
        var node = new HostedNode();
        node.Leaving.Add(node.Kept(1, 4));

        node.Replicas.Apply(State(9, 2, Placed(1, 4)));
        Assert.Equal(["delete the journal of r4"], node.Done());
        node.Replicas.JournalRemoved(new GroupId(1), new ReplicaId(4), isGone: true);

        Assert.Equal(["remove r4"], node.Done());
    }

    [Fact]
    public void A_replica_that_is_down_begins_again_after_pauses_that_grow_until_it_takes_part()
    {
        var node = Hosting(Placed(1, 4, 5, 6));

        Assert.Equal(["begin r4 in 1 s"], node.End(1, StopCause.JournalRefused));
        Assert.Equal(["begin g1-r4-2"], Restarted(node));
        Assert.Equal(["begin r4 in 2 s"], node.End(1, StopCause.JournalRefused));
        Assert.Equal(["begin g1-r4-3"], Restarted(node));
        Assert.False(node.Replicas.Reported(Report(1, leader: null, 4, 5, 6)));
        Assert.Equal(["begin r4 in 4 s"], node.End(1, StopCause.JournalRefused));
        Assert.Equal(["begin g1-r4-4"], Restarted(node));
        Assert.False(node.Replicas.Reported(Report(1, leader: 5, 4, 5, 6)));

        Assert.Equal(["begin r4 in 1 s"], node.End(1, StopCause.JournalRefused));
    }

    [Fact]
    public void An_actor_that_fails_without_a_word_stays_down()
    {
        var node = Hosting(Placed(1, 4, 5, 6));

        Assert.Equal(["r4 stays down"], node.End(1));

        Assert.Equal(StopCause.Broken, Assert.Single(node.Replicas.Replicas.Down()).Key);
        Assert.Null(node.Replicas.Ended("a stranger"));
    }

    [Fact]
    public void A_store_that_differs_is_withdrawn_and_another_is_fetched_before_the_replica_takes_part_again()
    {
        var node = Hosting(Placed(1, 4, 5, 6));

        node.Replicas.Withdraw(new GroupId(1), "it differs");
        Assert.Equal(["stop g1-r4-1"], node.Done());
        Assert.Equal(["withdraw the store of r4", "begin r4 in 1 s"], node.End(1));
        Assert.Equal("it differs", Assert.Single(node.Withdrawn).Value);
        Assert.Equal(["begin g1-r4-2 by fetching a store"], Restarted(node));
        Assert.Empty(node.Replicas.RunningOnOwnStores);
        node.Withdrawn.Clear();

        Assert.Equal(["begin r4 in 1 s"], node.End(1));
        Assert.Equal(["begin g1-r4-3"], Restarted(node));
        Assert.Single(node.Replicas.RunningOnOwnStores);
    }

    [Fact]
    public void A_store_whose_mark_the_disk_refuses_is_looked_at_again_after_the_longest_pause()
    {
        var node = Hosting(Placed(1, 4, 5, 6));
        node.DiskIsFull = true;

        Assert.Equal(["withdraw the store of r4", "begin r4 in 30 s"], node.End(1, StopCause.StoreDamaged));
    }

    [Fact]
    public void The_only_replica_of_a_group_keeps_the_store_that_it_has() =>
        Assert.Equal(["r4 stays down"], Hosting(Placed(1, 4)).End(1, StopCause.StateDiffers));

    [Fact]
    public void A_journal_whose_sync_failed_lets_no_replica_begin_in_this_run_or_the_next()
    {
        Assert.Equal(
            ["mark the journal", "r4 stays down"], Hosting(Placed(1, 4, 5, 6)).End(1, StopCause.JournalNotSynced));

        var next = new HostedNode(isUnsynced: true);
        next.Replicas.Apply(State(9, 2, Placed(1, 4, 5, 6)));

        Assert.Equal(["record r4", "mark the journal", "r4 stays down"], next.Done());
        Assert.Empty(next.Replicas.Replicas.Actors);
    }

    [Fact]
    public void A_node_that_stops_begins_nothing_any_more()
    {
        var node = Hosting(Placed(1, 4, 5, 6), Placed(2, 7, 8));
        node.End(2, StopCause.JournalRefused);

        node.Replicas.Stop();

        Assert.Empty(node.Replicas.RunningOnOwnStores);
        Assert.Equal(["stop g1-r4-1"], node.Done());
        Assert.Empty(node.End(1));
        node.Replicas.RestartDue(new GroupId(2));
        node.Replicas.Apply(State(12, 4, Placed(1, 4), Placed(3, 11)));
        Assert.Empty(node.Done());
    }

    [Fact]
    public void A_replica_is_newly_elected_once()
    {
        var node = Hosting(Placed(1, 4, 5, 6));

        Assert.True(node.Replicas.Reported(Report(1, leader: 4, 4, 5, 6)));
        Assert.False(node.Replicas.Reported(Report(1, leader: 4, 4, 5, 6)));
        Assert.False(node.Replicas.Reported(Report(2, leader: 4, 4, 5, 6)));
    }

    private static BootstrapRecord Founded(int at, DirectoryId incarnation) => new(
        default,
        [.. Enumerable.Range(0, 3).Select(member => new BootstrapMember(member == at ? Name : new NodeName($"m{member}"), incarnation, new ReplicaId(member + 1), "", ""))]);

    private static HostedNode Hosting(params Placement[] placements)
    {
        var node = new HostedNode();
        node.Replicas.Apply(State(9, placements.Length + 1, placements));
        Assert.Equal(2 * placements.Length, node.Done().Count);
        return node;
    }

    private static List<string> Restarted(HostedNode node)
    {
        node.Replicas.RestartDue(new GroupId(1));
        return node.Done();
    }
}
