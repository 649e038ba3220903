using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Failover;

public sealed class MemberLeaseTests
{
    private static readonly MemberId Self = MemberId.Of("a", 1);
    private static readonly MemberId Other = MemberId.Of("b", 1);
    private static readonly ShardId First = new(0);
    private static readonly Configuration Shards = new(new ConfigNumber(1), 1, InitialPlan.Spread(2, [new GroupId(1)]));

    private readonly MemberLease lease = new(Self, timeout: 2_000, unreachableAfter: 20_000);

    [Fact]
    public void A_lease_ends_a_tenth_before_its_timeout_counted_from_its_renewal()
    {
        Assert.False(lease.State.MayUse(First, At(0)));

        lease.HandleAnswer(Grant(Renew(1_000)), Shards, At(2_000));

        Assert.True(lease.State.MayUse(First, At(2_799)));
        Assert.False(lease.State.MayUse(First, At(2_800)));
    }

    [Fact]
    public void A_lease_that_comes_back_has_another_writer_and_revokes_the_one_before()
    {
        lease.HandleAnswer(Grant(Renew(0)), Shards, At(0));
        var before = lease.State.Writer;

        lease.HandleAnswer(Grant(Renew(5_000)), Shards, At(5_000));

        Assert.Equal(
            [new MemberLeaseEvent.Granted(), new MemberLeaseEvent.Lapsed(), new MemberLeaseEvent.Granted()], News());
        Assert.NotEqual(before, lease.State.Writer);
        Assert.Equal(Self, MemberId.OfWriter(lease.State.Writer));
        var release = Assert.IsType<ReleaseLock>(lease.Revocations.Next()!.Request);
        Assert.Equal((true, before), (release.RevokesWriter, release.Holder.Value));
    }

    [Fact]
    public void After_a_verdict_each_shard_is_used_again_when_it_has_revoked_the_dead_member()
    {
        var answer = Grant(Renew(0));
        answer.Newest = 1;
        answer.Verdicts.Add(new Verdict(1, Other, "b", 0, false, 2_000).ToMessage());
        lease.HandleAnswer(answer, Shards, At(0));
        var (one, other) = (lease.Revocations.Next()!, lease.Revocations.Next()!);

        lease.Revocations.HandleReply(one, new LockLost());
        lease.Revocations.HandleReply(other, new Unavailable("no majority"));

        Assert.Equal((true, false), (lease.State.MayUse(one.Shard, At(1)), lease.State.MayUse(other.Shard, At(1))));
        Assert.Equal(0, Renew(1).Settled);
        Assert.Equal(other, lease.Revocations.Next());
        lease.Revocations.HandleReply(other, new LockLost());
        Assert.Equal(1, Renew(2).Settled);
    }

    [Fact]
    public void Revocations_are_sent_again_after_a_restart_of_the_router_and_earlier_replies_are_ignored()
    {
        var revocations = lease.Revocations;
        revocations.Add(Other.Value, Shards);
        var forgotten = revocations.Next()!;

        revocations.RouterRestarted();
        revocations.HandleReply(forgotten, new LockLost());

        Assert.Equal(2, revocations.Unrevoked.Count);
        revocations.HandleReply(revocations.Next()!, new LockLost());
        revocations.HandleReply(revocations.Next()!, new LockLost());
        Assert.Null(revocations.Next());
        Assert.Empty(revocations.Unrevoked);
    }

    [Fact]
    public void A_member_that_never_had_a_lease_is_suspected_only_when_it_stays_unreachable()
    {
        lease.HandleAnswer(Grant(Renew(0)), Shards, At(0));

        Assert.Empty(Renew(100, isReachable: false).Suspects);
        Assert.Equal(FailoverTimes.TimeoutMax, Assert.Single(Renew(20_100, isReachable: false).Suspects).TimeoutMs);
    }

    [Fact]
    public void After_an_outage_of_the_store_a_reachable_member_gets_time_to_reconnect()
    {
        var answer = Grant(Renew(0));
        answer.Holders.Add(new HolderMessage { Member = Other.Write(), TimeoutMs = 3_000 });
        lease.HandleAnswer(answer, Shards, At(0));
        lease.HandleAnswer(Grant(Renew(200)), Shards, At(200));
        Assert.Equal(3_000, Assert.Single(Renew(400).Suspects).TimeoutMs);

        lease.HandleAnswer(Grant(Renew(9_000)), Shards, At(9_000));

        Assert.Empty(Renew(9_200).Suspects);
        Assert.Single(Renew(9_400, isReachable: false).Suspects);
    }

    [Fact]
    public void A_member_that_runs_without_a_lease_is_reported_once_and_not_suspected()
    {
        for (var now = 0; now < 200_000; now += 200)
        {
            var renewal = Renew(now);
            Assert.Empty(renewal.Suspects);
            lease.HandleAnswer(Grant(renewal), Shards, At(now));
        }

        Assert.Equal([new MemberLeaseEvent.Granted(), new MemberLeaseEvent.Leaseless("b")], News());
    }

    [Fact]
    public void A_dead_member_stays_dead()
    {
        var (late, last) = (Grant(Renew(0)), Grant(Renew(1)));
        late.IsDead = true;

        lease.HandleAnswer(late, Shards, At(2));
        lease.HandleAnswer(last, Shards, At(2));

        Assert.Equal([new MemberLeaseEvent.Dead(null)], News());
        Assert.False(lease.State.IsValid(At(2)));
        Assert.Null(lease.Renew([], At(3)));
    }

    private static MonotonicTime At(long milliseconds) => new(milliseconds);

    private static RenewalAnswerMessage Grant(RenewalMessage renewal) =>
        new() { Member = renewal.Member, Number = renewal.Number, SentAtMs = renewal.SentAtMs };

    private RenewalMessage Renew(long now, bool isReachable = true) => lease.Renew([new FellowMember(Other, "b", isReachable)], At(now))!;

    private List<MemberLeaseEvent> News()
    {
        List<MemberLeaseEvent> all = [];
        while (lease.TryNextEvent(out var news))
        {
            all.Add(news);
        }

        return all;
    }
}
