using ShardedKv.Core.Replicas;
using ShardedKv.Core.Sessions;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>When a group's log is told which keys have expired.</summary>
public sealed class ExpirySweepTests
{
    private static readonly byte[] Removal = [8, 1];

    [Fact]
    public void A_leader_looks_once_the_first_time_has_come_and_again_when_that_is_applied()
    {
        var leader = new ReplicaUnderTest();
        leader.Effects();

        leader.Tick(firstExpiry: 1_050);
        Assert.Empty(leader.Effects().OfType<FindExpired>());

        leader.Tick(firstExpiry: 1_050);
        Assert.Equal(new LogTime(1_061), leader.Single<FindExpired>().Now);

        leader.Tick(firstExpiry: 1_050);
        Assert.Empty(leader.Effects().OfType<FindExpired>());

        leader.Replica.ExpiredFound(Removal);
        var entry = Assert.Single(leader.Effects().OfType<ApplyEntry<string>>(), apply => !apply.Tags.IsEmpty).Entry;
        leader.Tick(firstExpiry: 1_050);
        Assert.Empty(leader.Effects().OfType<FindExpired>());

        leader.Replica.Applied(entry.Index, null);
        leader.Tick(firstExpiry: 1_050);
        leader.Single<FindExpired>();
    }

    /// <summary>Clients' writes wait behind it, and nobody knows how large the values are that go.</summary>
    [Fact]
    public void A_portion_is_as_large_as_the_time_allows_that_the_one_before_took()
    {
        var leader = new ReplicaUnderTest();
        leader.Tick(firstExpiry: 0);
        var look = leader.Single<FindExpired>();
        List<int> sizes = [];
        foreach (var took in new[] { 0, 5, 0, 0, 0, 0, 0, 6, 40, 0 })
        {
            sizes.Add(look.KeysMax);
            leader.Replica.ExpiredFound(Removal);
            var entry = Assert.Single(leader.Effects().OfType<ApplyEntry<string>>(), apply => !apply.Tags.IsEmpty).Entry;
            leader.Pass(took);
            leader.Replica.Applied(entry.Index, null);
            var next = leader.Effects().OfType<FindExpired>().SingleOrDefault();
            Assert.Equal(took > 5, next is null);
            leader.Tick(firstExpiry: 0);
            look = next ?? leader.Single<FindExpired>();
        }

        Assert.Equal([16, 32, 64, 128, 256, 512, 1024, 1024, 512, 256], sizes);
        leader.Replica.ExpiredFound(null);
        leader.Tick(firstExpiry: 1_000_000);
        leader.Tick(firstExpiry: 0);
        Assert.Equal(16, leader.Single<FindExpired>().KeysMax);
    }

    [Fact]
    public void Who_found_nothing_or_lost_the_proposal_looks_again_and_who_does_not_lead_never()
    {
        var leader = new ReplicaUnderTest();
        leader.Tick(firstExpiry: 0);
        leader.Single<FindExpired>();
        leader.Replica.ExpiredFound(null);

        leader.Tick(firstExpiry: 0);
        leader.Single<FindExpired>();

        leader.Depose();
        leader.Effects();
        leader.Replica.ExpiredFound(Removal);
        leader.Tick(firstExpiry: 0);
        Assert.Empty(leader.Effects().OfType<FindExpired>());
    }
}
