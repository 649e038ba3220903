using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Admission;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Routing;
using ShardedKv.Engine.Tests.Replicas;
using ShardedKv.Engine.Tests.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Network;

/// <summary>Waits grow with the round trip up to a limit, unless the nodes are near or the user has set them.</summary>
public sealed class AdaptiveTimeoutsTests
{
    [Fact]
    public void The_longest_link_of_any_reachable_node_counts()
    {
        var reported = Distances.Of(150).WithReport(new NodeName("n2"), Distances.Of(300).Own);

        Assert.Equal(600, reported.Fit(100, 2));
        Assert.Equal(100, reported.With(new NodeName("n2"), null).Fit(100, 2));
    }

    [Theory]
    [InlineData(5, true, 150), InlineData(150, true, 900), InlineData(5_000, true, 2_400), InlineData(150, false, 150)]
    public void A_cut_holds_writes_for_six_round_trips(int roundTrip, bool isAuto, int held)
    {
        var under = new ReplicaUnderTest(fitsWriteHold: isAuto);
        under.Replica.Links = Distances.Of(roundTrip);
        under.Effects();
        under.Replica.Read("cut", RequestCodec.Encode(new CutStep(Guid.NewGuid(), CutPhase.Pin, default)));
        under.Replica.Write("held", new byte[] { 1 });

        under.Pass(held - 1);
        Assert.Empty(under.Effects().OfType<ApplyEntry<string>>());
        under.Pass(1);

        Assert.Equal("held", Assert.Single(under.Single<ApplyEntry<string>>().Origins));
    }

    [Theory]
    [InlineData(5, true, 1_000), InlineData(300, true, 2_400), InlineData(300, false, 1_000)]
    public void An_attempt_is_repeated_after_eight_round_trips(int roundTrip, bool isAuto, int timeout)
    {
        var bench = new RoutingBench(new RouterOptions { FitsAttemptTimeout = isAuto });
        bench.Configure();
        bench.Router.Links = Distances.Of(roundTrip);
        bench.AcceptOne("client", RoutingBench.PutOf("v"), TimeSpan.FromSeconds(10));

        bench.Pass(TimeSpan.FromMilliseconds(timeout - 1));
        Assert.Empty(bench.Effects());
        bench.Pass(TimeSpan.FromMilliseconds(1));

        Assert.Single(bench.Effects());
    }

    [Theory]
    [InlineData(5, 0), InlineData(150, 2_800)]
    public void A_slow_transaction_is_left_alone_for_32_round_trips(int roundTrip, int delay)
    {
        var under = new ReplicaUnderTest();
        under.Replica.Links = Distances.Of(roundTrip);
        var due = under.Replica.LogTime!.Value.After(100);
        for (var passed = 0; passed < 100 + delay; passed += 20)
        {
            under.Replica.FinishTransactions(due);
            Assert.Empty(under.Effects().OfType<FindUnfinished>());
            under.Pass(20);
        }

        under.Replica.FinishTransactions(due);

        Assert.Equal(due, under.Single<FindUnfinished>().Now);
    }

    [Theory]
    [InlineData(5, false), InlineData(150, true)]
    public void A_lane_grows_while_only_the_distance_makes_its_replies_slow(int roundTrip, bool grows)
    {
        var lane = new AdmissionLane(requestsMin: 1, requestsMax: 2, bytesMin: 100, bytesMax: 100);
        var answered = new MonotonicTime(300);
        lane.TryEnter(1, default);

        lane.Leave(new AdmissionTicket(lane, 1), answered, null, Distances.Of(roundTrip));

        Assert.Equal((true, grows), (lane.TryEnter(1, answered), lane.TryEnter(1, answered)));
    }

    [Theory]
    [InlineData(5, 700), InlineData(300, 900)]
    public void The_keeper_of_leases_waits_three_round_trips_for_its_read(int roundTrip, int patience)
    {
        var keeper = new LeaseKeeper<string>(Guid.NewGuid(), () => default) { Links = Distances.Of(roundTrip) };
        var renewal = new MemberLease(default, timeout: 2_500, unreachableAfter: 20_000).Renew([], default)!;
        keeper.ReceiveRenewal("member", renewal, default);
        keeper.BeginRead(default);
        keeper.ReceiveRenewal("member", renewal, default);

        Assert.Null(keeper.BeginRead(new MonotonicTime(patience - 1)));
        Assert.Equal(2, keeper.BeginRead(new MonotonicTime(patience)));
    }

    [Theory]
    [InlineData(2_500, 300, 0), InlineData(1_000, 150, 1), InlineData(2_500, 500, 1)]
    public void A_failover_timeout_that_is_too_short_is_warned_of_once(int timeout, int roundTrip, int warnings)
    {
        var warning = new DistanceWarning(TimeSpan.FromMilliseconds(FailoverTimes.RoundTripMax(timeout)));

        // The first 20 s are those of a start on a busy machine.
        var due = Enumerable.Range(0, 200).Count(second => warning.IsDue(
            Distances.Of(second < 20 ? 3_000 : second < 25 ? 1 : roundTrip), new MonotonicTime(second * 1_000)));

        Assert.Equal(warnings, due);
        Assert.InRange(roundTrip, 0, FailoverTimes.RoundTripMax(FailoverTimes.TimeoutFor(roundTrip)));
    }
}
