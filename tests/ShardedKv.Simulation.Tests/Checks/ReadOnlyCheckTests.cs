using ShardedKv.Core.Configurations;
using ShardedKv.Core.Life;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using ShardedKv.Simulation.Checks;
using ShardedKv.Simulation.Disks;

namespace ShardedKv.Simulation.Tests.Checks;

public sealed class ReadOnlyCheckTests
{
    private static readonly ReplicaPlacement Voter = new(new ReplicaId(1), new NodeName("n1"), default);
    private static readonly ReplicaPlacement Learner = new(new ReplicaId(4), new NodeName("n4"), default);

    private readonly ReadOnlyCheck _check = new(new HashSet<NodeName> { Learner.Node });

    public ReadOnlyCheckTests() => _check.Placed(GroupOfThree.Group, [Voter], [Learner]);

    [Fact]
    public void A_replica_on_the_wrong_kind_of_node_is_reported()
    {
        Violates(() => _check.Placed(GroupOfThree.Group, [Voter, Learner], []));
        Violates(() => _check.Placed(GroupOfThree.Group, [], [Voter]));
    }

    [Fact]
    public void Members_that_give_a_read_only_replica_a_vote_are_reported()
    {
        Write(GroupOfThree.Three.WithLearners(Learner.Replica));

        Violates(() => Write(Membership.Of(Voter.Replica, Learner.Replica)));
        Violates(() => Write(new Membership([Voter.Replica], [Learner.Replica], [Learner.Replica])));

        void Write(Membership members) =>
            _check.Written(GroupOfThree.Of(1), new ReplicaEvent(HardState.Fresh, [GroupOfThree.Change(1, 1, members)]));
    }

    [Fact]
    public void A_read_only_replica_that_votes_campaigns_or_leads_is_reported()
    {
        var (from, to, term) = (Learner.Replica, Voter.Replica, new Term(1));
        Message[] messages =
        [
            new RequestVote(LogPosition.Zero) { From = from, To = to, Term = term },
            new PreVoteReply(true) { From = from, To = to, Term = term },
            new VoteReply(true) { From = from, To = to, Term = term },
        ];

        foreach (var message in messages)
        {
            _check.Sent(GroupOfThree.Of(1), message);
            Violates(() => _check.Sent(GroupOfThree.Of(4), message));
        }

        _check.Led(GroupOfThree.Of(1));
        Violates(() => _check.Led(GroupOfThree.Of(4)));
    }

    [Fact]
    public void A_read_only_replica_may_lead_only_to_hand_over_a_group_that_it_was_told_to_take_over()
    {
        var leaving = Learner with { IsLeaving = true };
        Violates(() => _check.Placed(GroupOfThree.Group, [Voter, leaving], []));

        _check.TakesOver(Learner.Replica);

        _check.Led(GroupOfThree.Of(4));
        _check.Placed(GroupOfThree.Group, [Voter, leaving], []);
        Violates(() => _check.Placed(GroupOfThree.Group, [Voter, Learner], []));
    }

    [Fact]
    public void A_log_that_is_longer_than_its_limits_allow_is_reported()
    {
        var committed = new CommittedLog();
        foreach (var entry in Enumerable.Range(1, 20).Select(index => GroupOfThree.Entry(index, 1, "ten bytes.")))
        {
            committed.Add(new Committed(entry, 0, entry.Term, 0, [], TimeSpan.Zero));
        }

        var limits = new CompactionOptions { EntriesMin = 2, TailEntriesMax = 5, HeldBytesMax = 30 };

        BeginAfter(10);

        Assert.Equal(Property.LogBound, Assert.Throws<PropertyViolation>(() => BeginAfter(9)).Property);

        void BeginAfter(long start) =>
            ReadOnlyCheck.Compacted(GroupOfThree.Of(1), new LogIndex(start), committed.Last, limits, committed);
    }

    [Fact]
    public void A_read_only_replica_that_ends_behind_or_with_other_rows_is_reported()
    {
        ReadOnlyCheck.CaughtUp(Holding(index: 2, value: 7), Holding(index: 2, value: 7));

        Violates(() => ReadOnlyCheck.CaughtUp(Holding(index: 1, value: 7), Holding(index: 2, value: 7)));
        Violates(() => ReadOnlyCheck.CaughtUp(Holding(index: 2, value: 8), Holding(index: 2, value: 7)));
    }

    private static ReplicaDisk Holding(long index, byte value)
    {
        var disk = GroupOfThree.Of(1);
        disk.Store.BecomeCopyOf(SimulatedStore.Of(GroupOfThree.At(index, 1), [new([1], new[] { value })]));
        return disk;
    }

    private static void Violates(Action action) =>
        Assert.Equal(Property.ReadOnly, Assert.Throws<PropertyViolation>(action).Property);
}
