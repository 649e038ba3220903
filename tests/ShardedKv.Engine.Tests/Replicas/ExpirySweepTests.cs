using ShardedKv.Core.Requests;
using ShardedKv.Engine.Expiry;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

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
    [Theory, InlineData(199, 5), InlineData(200, 100)]
    public void A_portion_is_as_large_as_the_time_allows_that_the_one_before_took_which_is_more_once_removals_are_late(int overFor, int allowed)
    {
        var sweep = new ExpirySweep();
        var (now, first) = (new LogTime(10_000), new LogTime(10_000 - overFor));
        var look = sweep.Tick(leads: true, now, first)!;
        List<int> sizes = [];
        foreach (var (place, took) in new[] { 0, allowed, 0, 0, 0, 0, 0, allowed + 1, 8 * allowed, 0 }.Index())
        {
            sizes.Add(look.KeysMax);
            var (tag, entry) = (new ProposalTag(place + 1), new LogIndex(place + 1));
            sweep.SearchEnded(tag);
            sweep.Committed([tag], entry, new MonotonicTime(0));
            Assert.Equal(took <= allowed, sweep.Applied(entry, new MonotonicTime(took)));
            look = sweep.Tick(leads: true, now, first)!;
        }

        Assert.Equal([16, 32, 64, 128, 256, 512, 1024, 1024, 512, 256], sizes);
        sweep.SearchEnded(null);
        Assert.Null(sweep.Tick(leads: true, now, first: now.After(1)));
        Assert.Equal(16, sweep.Tick(leads: true, now, first)!.KeysMax);
    }

    [Fact]
    public void After_a_quick_portion_the_next_does_not_wait_for_a_tick()
    {
        var leader = new ReplicaUnderTest();
        leader.Tick(firstExpiry: 0);
        leader.Single<FindExpired>();
        leader.Replica.ExpiredFound(Removal);
        var entry = Assert.Single(leader.Effects().OfType<ApplyEntry<string>>(), apply => !apply.Tags.IsEmpty).Entry;

        leader.Replica.Applied(entry.Index, null);

        Assert.Equal(32, leader.Single<FindExpired>().KeysMax);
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
