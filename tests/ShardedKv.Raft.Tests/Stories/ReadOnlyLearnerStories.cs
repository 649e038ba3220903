using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Tests.Harness;
using ShardedKv.Raft.Transfer;

namespace ShardedKv.Raft.Tests.Stories;

/// <summary>Replica 4 is a read-only learner. It follows its group, and the group never waits for it.</summary>
public sealed class ReadOnlyLearnerStories
{
    private const int Learner = 4;

    /// <summary>A sleeping leader reminds an absent learner after so many ticks.</summary>
    private const int ReminderTicks = 50;

    private static readonly int[] Voters = [1, 2, 3];

    [Fact]
    public void A_group_sleeps_without_its_absent_learner_and_is_not_woken_by_its_loss()
    {
        var cluster = AsleepWithoutLearner();

        cluster.Suspect(1, suspected: Learner);

        AssertAsleep(cluster, Voters);
    }

    [Fact]
    public void An_absent_learner_that_is_not_read_only_keeps_its_group_awake()
    {
        var cluster = Led();
        cluster.SetReadOnly();
        cluster.Crash(Learner);

        cluster.Agree("v2", Voters);
        cluster.Run(30);

        Assert.False(cluster.Replica(1).Live!.IsAsleep);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void A_learner_catches_up_with_a_sleeping_group_without_waking_it(bool isCompacted, int snapshots)
    {
        var cluster = AsleepWithoutLearner(isCompacted);
        var amongVoters = 0;
        cluster.Watch = message => amongVoters += message.From.Value != Learner && message.To.Value != Learner ? 1 : 0;

        cluster.Restart(Learner);
        cluster.Run(20);

        Assert.Equal(["v1", "v2"], cluster.ValuesOf(Learner));
        Assert.Equal((0, snapshots), (amongVoters, cluster.Host.SnapshotsInstalled));
        AssertAsleep(cluster, cluster.Ids);
        var sent = cluster.MessagesSent;
        cluster.Run(2 * ReminderTicks);
        Assert.Equal(sent, cluster.MessagesSent);
        Assert.Null(cluster.StatusOf(1)!.OfferedSnapshot);
    }

    [Fact]
    public void A_learner_keeps_its_sleeping_leader_during_a_slow_snapshot()
    {
        var cluster = FetchingWhileAsleep();
        var offered = cluster.StatusOf(1)!.OfferedSnapshot;

        for (var tick = 0; tick < 3 * ReminderTicks; tick++)
        {
            cluster.Run(1);
            Assert.Equal(new ReplicaId(1), cluster.StatusOf(Learner)!.Leader);
            AssertAsleep(cluster, Voters);
        }

        Assert.Equal(offered, cluster.StatusOf(1)!.OfferedSnapshot);
        cluster.Host.InstallsHeld = false;
        cluster.Run(5);
        Assert.Equal(["v1", "v2"], cluster.ValuesOf(Learner));
    }

    [Fact]
    public void A_sleeping_leader_releases_the_snapshot_of_a_learner_that_has_died()
    {
        var cluster = FetchingWhileAsleep();

        cluster.Crash(Learner);
        cluster.Run(2 * ReminderTicks);

        Assert.Null(cluster.StatusOf(1)!.OfferedSnapshot);
        AssertAsleep(cluster, Voters);
    }

    [Fact]
    public void A_sleeping_leader_finds_a_learner_whose_questions_do_not_reach_it()
    {
        var cluster = AsleepWithoutLearner();
        cluster.Lose = message => message is RequestPreVote;

        cluster.Restart(Learner);
        cluster.Run(ReminderTicks);

        Assert.Equal(["v1", "v2"], cluster.ValuesOf(Learner));
        AssertAsleep(cluster, cluster.Ids);
    }

    [Fact]
    public void A_learner_that_was_added_during_its_absence_asks_for_the_log()
    {
        var cluster = Led(Members(Voters));
        cluster.Crash(Learner);
        Assert.IsType<MembershipResult.Accepted>(cluster.ProposeMembership(1, WithLearner(Voters)));
        cluster.Run(10);
        AssertAsleep(cluster, Voters);

        cluster.Restart(Learner);
        cluster.Run(12);

        Assert.Equal(["v1"], cluster.ValuesOf(Learner));
        AssertAsleep(cluster, cluster.Ids);
    }

    [Fact]
    public void A_learner_whose_disk_hangs_does_not_keep_its_group_awake()
    {
        var cluster = Led();
        cluster.HoldDisk(Learner);

        cluster.Agree("v2", Voters);
        cluster.Run(30);
        AssertAsleep(cluster, Voters);

        cluster.ReleaseDisk(Learner);
        cluster.Run(5);
        Assert.Equal(["v1", "v2"], cluster.ValuesOf(Learner));
        AssertAsleep(cluster, cluster.Ids);
    }

    [Fact]
    public void A_sole_voter_sleeps_together_with_its_learner()
    {
        var cluster = Led(WithLearner(1));

        cluster.Run(10);

        Assert.Equal(["v1"], cluster.ValuesOf(Learner));
        AssertAsleep(cluster, 1, Learner);
    }

    [Fact]
    public void A_learner_that_refuses_a_snapshot_does_not_take_it_from_a_voter()
    {
        var cluster = Led();
        cluster.Isolate(3, Learner);
        var last = cluster.Agree("v2", [1, 2]);
        cluster.Compact(1, last);
        cluster.Host.InstallsHeld = true;
        cluster.Heal();
        cluster.Run(4);
        var offered = cluster.StatusOf(1)!.OfferedSnapshot!.Value;

        cluster.Deliver(new SnapshotRefused(offered) { From = new(Learner), To = new(1), Term = cluster.TermOf(1) });
        Assert.Equal(offered, cluster.StatusOf(1)!.OfferedSnapshot);

        cluster.Deliver(new SnapshotRefused(offered) { From = new(3), To = new(1), Term = cluster.TermOf(1) });
        Assert.Null(cluster.StatusOf(1)!.OfferedSnapshot);
    }

    [Fact]
    public void Leaders_and_voters_change_without_the_learner_which_stays_a_learner()
    {
        var cluster = AsleepWithoutLearner();

        Assert.IsType<TransferResult.Started>(cluster.Transfer(1, target: 2));
        cluster.Run(2);
        Assert.IsType<MembershipResult.Accepted>(cluster.ProposeMembership(2, WithLearner(1, 2)));
        cluster.Run(2);
        cluster.Crash(3);
        cluster.Run(10);

        Assert.Equal(WithLearner(1, 2), cluster.StatusOf(2)!.Membership);
        AssertAsleep(cluster, 1, 2);
        cluster.Restart(Learner);
        cluster.Run(25);
        Assert.Equal(["v1", "v2"], cluster.ValuesOf(Learner));
    }

    [Fact]
    public void A_learner_whose_answers_take_long_is_sent_an_entry_only_once()
    {
        var cluster = Led();
        var sent = 0;
        cluster.Watch = message => sent += EntriesForLearner(message);
        cluster.Lose = message => message.From.Value == Learner;

        cluster.Agree("v2", Voters);
        cluster.Run(3 * ReminderTicks);
        cluster.Lose = _ => false;
        cluster.Run(ReminderTicks);

        Assert.Equal(["v1", "v2"], cluster.ValuesOf(Learner));
        Assert.Equal(1, sent);
    }

    [Fact]
    public void A_new_leader_sends_a_learner_no_entries_until_it_knows_where_the_learner_stands()
    {
        var cluster = Led();
        var sent = 0;
        cluster.Watch = message => sent += EntriesForLearner(message);
        cluster.Lose = message => message.From.Value == Learner;

        cluster.Transfer(1, target: 2);
        cluster.Run(2);
        cluster.Agree("v2", Voters);
        Assert.Equal(0, sent);

        cluster.Lose = _ => false;
        cluster.Run(ReminderTicks);
        Assert.Equal(["v1", "v2"], cluster.ValuesOf(Learner));
    }

    [Fact]
    public void A_learner_never_leads()
    {
        var cluster = Led();
        Assert.IsType<TransferResult.Impossible>(cluster.Transfer(1, target: Learner));
        cluster.Isolate(Voters);

        cluster.Campaign(Learner);
        cluster.PreCampaign(Learner);
        cluster.Run(30);

        Assert.Equal((ReplicaRole.Follower, new Term(1)), (cluster.StatusOf(Learner)!.Role, cluster.TermOf(Learner)));
    }

    [Fact]
    public void A_voter_that_is_wrongly_called_read_only_is_still_waited_for()
    {
        var cluster = Led();
        cluster.SetReadOnly(3, Learner);

        Assert.Equal([false, false, true], cluster.StatusOf(1)!.Followers.Select(follower => follower.IsReadOnly));
    }

    private static int EntriesForLearner(Message message) =>
        message is AppendEntries { To.Value: Learner } append ? append.Entries.Length : 0;

    private static Membership Members(params int[] voters) => Membership.Of(voters.Select(id => new ReplicaId(id)));

    private static Membership WithLearner(params int[] voters) => Members(voters).WithLearners(new ReplicaId(Learner));

    private static ScenarioCluster Led(Membership? initial = null)
    {
        initial ??= WithLearner(Voters);
        var options = new ReplicaOptions { Self = default, QuiesceAfterTicks = 5, QuiescentTicksMax = 1_000 };
        var cluster = ScenarioCluster.Of(4, options: options, initial: initial);
        cluster.SetReadOnly(Learner);
        cluster.Campaign(1);
        cluster.Run(1);
        cluster.Agree("v1", [.. initial.Members.Select(member => (int)member.Value)]);
        return cluster;
    }

    private static ScenarioCluster AsleepWithoutLearner(bool isCompacted = false)
    {
        var cluster = Led();
        cluster.Crash(Learner);
        var last = cluster.Agree("v2", Voters);
        if (isCompacted)
        {
            cluster.Compact(1, last);
        }

        cluster.Run(10);
        AssertAsleep(cluster, Voters);
        return cluster;
    }

    private static ScenarioCluster FetchingWhileAsleep()
    {
        var cluster = AsleepWithoutLearner(isCompacted: true);
        cluster.Host.InstallsHeld = true;
        cluster.Restart(Learner);
        cluster.Run(20);
        Assert.NotNull(cluster.StatusOf(1)!.OfferedSnapshot);
        return cluster;
    }

    private static void AssertAsleep(ScenarioCluster cluster, params int[] ids) =>
        Assert.All(ids, id => Assert.True(cluster.Replica(id).Live!.IsAsleep, $"r{id} is awake"));
}
