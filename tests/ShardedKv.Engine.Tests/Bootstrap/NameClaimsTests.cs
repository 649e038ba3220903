using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Bootstrap;

/// <summary>Two processes under one name: the one that is there stays, and one that has come in the place of the other is no second one.</summary>
public sealed class NameClaimsTests
{
    private static readonly DirectoryId Directory = new(new Guid(1, 0, 0, new byte[8]));
    private static readonly NameClaim First = new(Directory, "h:1");
    private static readonly NameClaim Copy = new(Directory, "h:2");

    private readonly NameClaims _claims = new(TimeSpan.FromSeconds(1));
    private long _heardAt;

    public NameClaimsTests() => Assert.Equal(NameClaimResult.IsNode, Hello(First, now: 0));

    [Fact]
    public void A_copy_is_refused_once_the_first_was_heard_beside_it()
    {
        Assert.Equal(NameClaimResult.Waits, Hello(Copy, now: 500));
        Assert.Equal(NameClaimResult.IsNode, Hello(First, now: 1_000));
        Assert.Equal(NameClaimResult.Waits, Hello(Copy, now: 1_400));
        Assert.Equal(NameClaimResult.IsNode, Hello(First, now: 2_000));

        Assert.Equal(NameClaimResult.IsSecond, Hello(Copy, now: 2_100));
        Assert.Equal(First, _claims.Holder);
    }

    /// <summary>What it sent before its end may come after the new process's first hello.</summary>
    [Fact]
    public void A_node_that_has_moved_waits_until_its_first_process_is_lost_and_is_never_refused()
    {
        Assert.Equal(NameClaimResult.Waits, Hello(Copy, now: 500));
        Assert.Equal(NameClaimResult.IsNode, Hello(First, now: 900));
        for (var now = 1_500; now < 5_000; now += 1_000)
        {
            Assert.Equal(NameClaimResult.Waits, Hello(Copy, now));
        }

        _claims.Lost();

        Assert.Equal(NameClaimResult.IsNode, Hello(Copy, now: 5_500));
        Assert.Equal(Copy, _claims.Holder);
    }

    [Fact]
    public void A_plain_restart_is_the_node_at_once()
    {
        _claims.Lost();

        Assert.Equal(NameClaimResult.IsNode, Hello(First, now: 200));
        Assert.Equal(NameClaimResult.IsNode, Hello(First, now: 300));
    }

    [Fact]
    public void Who_is_not_the_node_that_the_cluster_knows_gives_way_to_any_other()
    {
        Assert.Equal(NameClaimResult.IsNode, _claims.Evaluate(Copy, isKnown: false, new MonotonicTime(0), new MonotonicTime(500)));
        Assert.Equal(Copy, _claims.Holder);
    }

    private NameClaimResult Hello(NameClaim claim, long now)
    {
        var verdict = _claims.Evaluate(claim, isKnown: true, new MonotonicTime(_heardAt), new MonotonicTime(now));
        _heardAt = verdict == NameClaimResult.IsNode ? now : _heardAt;
        return verdict;
    }
}
