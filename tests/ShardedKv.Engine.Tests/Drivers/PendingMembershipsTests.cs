using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Drivers;

public sealed class PendingMembershipsTests
{
    [Fact]
    public void A_change_that_another_survivors_recovery_overtakes_has_an_open_outcome()
    {
        var (effects, tag) = (new EffectQueue(), new MembershipTag(1));
        var pending = new PendingMemberships(effects);
        var target = Membership.Of(new ReplicaId(1), new ReplicaId(2), new ReplicaId(4));
        pending.Proposed(tag, target, new MembershipResult.Accepted(new LogPosition(new LogIndex(38), new Term(3))));

        var alone = MembershipCodec.Encode(Membership.Of(new ReplicaId(2)));
        pending.Committed(new Entry(new LogIndex(42), new Term(1_000_003), EntryKind.Membership, alone));

        Assert.True(effects.TryNext(out var effect));
        Assert.Equal(new AnswerMembership(tag, new MembershipAnswer.OutcomeOpen()), effect);
    }
}
