using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Replicas;

public sealed class ReadPermitTests
{
    private static readonly LogIndex Commit = new(7);
    private static readonly ReadAuthority Leased = new(Commit, IsSoleVoter: false, At(1_400), FreshAt: At(900));
    private static readonly ReadPermit Permit = new(Leased, At(1_000), new LogTime(50_000));

    [Fact]
    public void A_lease_serves_only_lease_reads_and_only_until_its_end()
    {
        Assert.Equal(Commit, Permit.IndexFor(ReadTier.Lease, At(1_399)));
        Assert.Null(Permit.IndexFor(ReadTier.Lease, At(1_400)));
        Assert.Null(Permit.IndexFor(ReadTier.Linearizable, At(1_000)));
    }

    [Fact]
    public void A_bounded_read_is_served_while_the_store_is_fresh_enough()
    {
        var bounded = ReadTier.Bounded(TimeSpan.FromMilliseconds(200));

        Assert.Equal(LogIndex.Zero, Permit.IndexFor(bounded, At(1_100)));
        Assert.Null(Permit.IndexFor(bounded, At(1_101)));
        Assert.Null((Permit with { Authority = default }).IndexFor(bounded, At(1_000)));
    }

    [Fact]
    public void No_permit_outlasts_a_pause_that_log_time_does_not_count()
    {
        var sole = Permit with { Authority = Leased with { IsSoleVoter = true } };

        Assert.Equal(Commit, sole.IndexFor(ReadTier.Linearizable, At(1_500)));
        Assert.Equal(new LogTime(50_500), sole.LogTimeAt(At(1_500)));
        Assert.Null(sole.IndexFor(ReadTier.Linearizable, At(2_000)));
        Assert.Null(sole.IndexFor(ReadTier.Eventual, At(2_000)));
    }

    [Fact]
    public void A_permit_is_replaced_when_anything_changes_and_before_it_ends()
    {
        Assert.Same(Permit, ReadPermit.Renew(Permit, Leased, At(1_020), new LogTime(50_020)));
        Assert.NotSame(Permit, ReadPermit.Renew(Permit, Leased, At(1_020), new LogTime(50_000)));
        Assert.NotSame(Permit, ReadPermit.Renew(Permit, Leased with { LeaseEnd = null }, At(1_020), new LogTime(50_020)));
        Assert.NotSame(Permit, ReadPermit.Renew(Permit, Leased, At(1_500), new LogTime(50_500)));
    }

    [Fact]
    public void A_replica_gives_no_permit_without_a_leader_or_after_a_failure()
    {
        var leader = new ReplicaUnderTest().Replica;
        Assert.NotNull(leader.RenewPermit());

        leader.Failed(StopCause.Broken, "its disk is gone");

        Assert.Null(leader.RenewPermit());
        Assert.Null(new ReplicaUnderTest(leads: false).Replica.RenewPermit());
    }

    private static MonotonicTime At(long milliseconds) => new(milliseconds);
}
