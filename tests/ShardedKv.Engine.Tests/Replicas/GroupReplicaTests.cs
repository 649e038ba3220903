using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using static ShardedKv.Engine.Tests.Drivers.DriverUnderTest;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>What the clients and operators of one replica are told, and when.</summary>
public sealed class GroupReplicaTests
{
    private static readonly DiskReport Full = new(HasSpace: false, TimeSpan.Zero);

    [Fact]
    public void Each_command_of_an_entry_is_answered_to_its_own_caller_and_the_groups_own_to_nobody()
    {
        var under = new ReplicaUnderTest();
        under.Replica.Write("first", new byte[] { 1 });
        under.Replica.Write("second", new byte[] { 2 });
        under.Replica.Propose(new byte[] { 3 });
        under.Replica.Write("third", new byte[] { 4 });

        ApplyEntry<string>[] applied = [.. under.Effects().OfType<ApplyEntry<string>>()];

        Assert.Equal(["01", "02", "03", "04"], applied.SelectMany(apply => Commands(apply.Entry)));
        Assert.Equal(["first", "second", null, "third"], applied.SelectMany(apply => apply.Origins));
    }

    [Fact]
    public void A_write_that_was_in_the_log_when_its_leader_was_deposed_is_not_called_undone()
    {
        var under = new ReplicaUnderTest();
        under.Replica.Write("in the log", new byte[] { 1 });
        under.Replica.Write("buffered", new byte[] { 2 });

        under.Depose();
        under.Replica.Write("late", new byte[] { 3 });

        var answers = under.Effects().OfType<AnswerRequests<string>>().SelectMany(answer => answer.Origins.Select(origin => (origin, answer.Reply)));
        var n2 = new NodeName("n2");
        Assert.Equal(
            [("buffered", new NotLeader(n2) { NothingDone = true }), ("in the log", new NotLeader(n2)), ("late", new NotLeader(n2) { NothingDone = true })],
            answers.OrderBy(answer => answer.origin, StringComparer.Ordinal));
    }

    /// <summary>A group that lags behind would else be asked to finish the same ones ever more often, and lag more.</summary>
    [Fact]
    public void Transactions_that_stay_unfinished_are_looked_for_more_and_more_seldom()
    {
        var under = new ReplicaUnderTest();
        var seconds = new List<int>();
        for (var second = 1; second <= 40; second++)
        {
            under.Pass(1_000);
            under.Replica.FinishTransactions(new LogTime(second < 32 ? 1 : 2));
            if (under.Effects().OfType<FindUnfinished>().Any())
            {
                seconds.Add(second);
            }
        }

        Assert.Equal([1, 2, 3, 4, 6, 10, 17, 25, 32, 33, 34, 35, 37], seconds);
    }

    [Fact]
    public void A_part_that_comes_due_just_after_a_look_is_looked_for_a_tenth_of_a_second_later()
    {
        var under = new ReplicaUnderTest();
        under.Pass(1_000);

        Assert.Equal([true, false, true], [Looks(after: 0, first: 1), Looks(after: 60, first: 2), Looks(after: 40, first: 2)]);

        bool Looks(int after, long first)
        {
            under.Pass(after);
            under.Replica.FinishTransactions(new LogTime(first));
            return under.Effects().OfType<FindUnfinished>().Any();
        }
    }

    [Fact]
    public void Writes_are_refused_with_nodes_setting_and_remedy_once_no_majority_has_room()
    {
        var under = new ReplicaUnderTest();

        Know(under, Full, DiskReport.Fine);
        under.Replica.Write("one is full", new byte[] { 1 });
        Assert.Equal("one is full", Assert.Single(under.Single<ApplyEntry<string>>().Origins));

        Know(under, Full, Full);
        under.Replica.Write("two are full", new byte[] { 1 });
        Assert.Matches("3 nodes.* n1, n2 .*free-bytes-min",
            Assert.IsType<ReadOnly>(under.Single<AnswerRequests<string>>().Reply).Reason);

        Know(under, DiskReport.Fine, Full);
        under.Replica.Write("there is room again", new byte[] { 1 });
        Assert.Equal("there is room again", Assert.Single(under.Single<ApplyEntry<string>>().Origins));
    }

    /// <summary>The leader may know better.</summary>
    [Fact]
    public void A_replica_that_does_not_lead_says_so_whatever_it_knows_of_disks()
    {
        var under = new ReplicaUnderTest(leads: false);
        Know(under, Full, Full);

        under.Replica.Write("caller", new byte[] { 1 });

        Assert.Equal(new NotLeader(null) { NothingDone = true }, under.Single<AnswerRequests<string>>().Reply);
    }

    [Fact]
    public void Ticks_that_come_all_at_once_count_as_one()
    {
        var under = new ReplicaUnderTest();

        Assert.True(under.Tick(later: 500));
        Assert.False(under.Tick(later: 0));
        Assert.False(under.Tick(later: 9));
        Assert.True(under.Tick(later: 1));
    }

    [Fact]
    public void Leadership_goes_to_a_voter_that_has_the_log_and_to_no_other()
    {
        var under = new ReplicaUnderTest();
        under.Effects();

        Assert.False(under.Replica.HandOver(new ReplicaId(9)));
        Assert.True(under.Replica.HandOver(Second));
        Assert.Equal(Second, under.Replica.Status.TransferTo);
    }

    private static void Know(ReplicaUnderTest under, DiskReport first, DiskReport second) =>
        under.Replica.SetDiskReports(
        ImmutableDictionary<NodeName, DiskReport>.Empty.Add(new("n1"), first).Add(new("n2"), second).Add(new("n3"), DiskReport.Fine));
}
