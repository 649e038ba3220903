using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Members;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Members;

/// <summary>r1 leads r2 and r3, and r4 is to come in r3's place.</summary>
public sealed class MembershipReconcilerTests
{
    private static readonly Membership Before = Membership.Of(new ReplicaId(1), new ReplicaId(2), new ReplicaId(3));
    private static readonly Membership Learning = Before.WithLearners(new ReplicaId(4));

    private readonly MembershipReconciler _reconciler = new(lagMax: 10);

    public MembershipReconcilerTests() => _reconciler.Update(GroupMembersTests.PlacementOf("1 2 3- 4"));

    [Fact]
    public void A_step_is_taken_once_and_again_after_a_pause_when_nothing_came_of_it()
    {
        Assert.Equal(Learning, _reconciler.Next(Leader(Before), At(0)));
        Assert.Null(_reconciler.Next(Leader(Before), At(1_000)));

        _reconciler.Answered(new MembershipAnswer.Refused(new MembershipResult.NotLeader(null)));

        Assert.Null(_reconciler.Next(Leader(Before), At(100)));
        Assert.Equal(Learning, _reconciler.Next(Leader(Before), At(200)));
    }

    [Fact]
    public void Who_lags_gets_no_vote_and_no_leadership()
    {
        Assert.Null(_reconciler.Next(Leader(Learning, newcomerAt: 80), At(0)));
        Assert.Equal("r1,r2,r4", _reconciler.Next(Leader(Learning, newcomerAt: 95), At(300))?.ToString());

        Assert.False(_reconciler.MayHandOver(Leader(Learning, newcomerAt: 95), new ReplicaId(4), GroupDisks.Unknown));
        Assert.True(_reconciler.MayHandOver(Leader(Learning), new ReplicaId(2), GroupDisks.Unknown));
        Assert.False(_reconciler.MayHandOver(Leader(Learning), new ReplicaId(1), GroupDisks.Unknown));
    }

    private static MonotonicTime At(long milliseconds) => new(milliseconds);

    private static ReplicaStatus Leader(Membership members, long newcomerAt = 0) => new(
        new ReplicaId(1), ReplicaRole.Leader, new Term(1), new ReplicaId(1), new LogIndex(100), new LogIndex(100), new LogIndex(100),
        new LogPosition(new LogIndex(100), new Term(1)), default, members,
        [Follower(2, 100), Follower(3, 100), Follower(4, newcomerAt)]);

    private static FollowerStatus Follower(long replica, long match) => new(new ReplicaId(replica), new LogIndex(match));
}
