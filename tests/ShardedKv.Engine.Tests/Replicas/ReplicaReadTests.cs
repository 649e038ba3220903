using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Tests.Drivers;
using ShardedKv.Raft.Messages;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>Which reads may be served, and what the others are told.</summary>
public sealed class ReplicaReadTests
{
    private static readonly Get Request = new(Key.FromText("k"));

    private readonly ReplicaUnderTest _leader = new();

    // It has asked how far its group is.
    public ReplicaReadTests() => AnswerRounds(_leader);

    [Fact]
    public void What_is_no_read_of_this_version_is_refused_and_not_thrown_over()
    {
        _leader.Replica.Read("caller", new byte[] { 8, 1, 18, 1, 49, 56, 99 });

        Assert.Equal(RejectReason.Malformed, Assert.IsType<Rejected>(_leader.Single<AnswerRequests<string>>().Reply).Reason);
    }

    [Fact]
    public void Reads_of_keys_and_of_the_state_are_confirmed_by_one_round_and_go_their_own_ways()
    {
        var state = new Question(ReadMode.Linearizable);
        Read("first", ReadTier.Linearizable);
        _leader.Replica.Read(state);
        Read("second", ReadTier.Linearizable);

        var effects = AnswerRounds(_leader);

        var reads = effects.OfType<ReadKeys<string>>().ToArray();
        Assert.Equal(["first", "second"], reads.SelectMany(each => each.Reads).Select(read => read.Origin));
        Assert.All(reads, each => Assert.Null(each.Lease));
        Assert.Same(state, Assert.Single(effects.OfType<StateConfirmed>()).Read);
    }

    [Fact]
    public void An_eventual_read_is_served_by_who_knows_no_leader()
    {
        var alone = new ReplicaUnderTest(leads: false);

        alone.Replica.Read("caller", RequestCodec.Encode(Request with { Tier = ReadTier.Eventual }));

        Assert.Equal("caller", Assert.Single(alone.Single<ReadKeys<string>>().Reads).Origin);
    }

    [Fact]
    public void A_read_that_cannot_be_served_is_told_why_and_where_the_leader_is()
    {
        _leader.Depose();
        _leader.Effects();

        Read("caller", ReadTier.Linearizable);
        _leader.Replica.Read(new Question(ReadMode.Linearizable));

        var effects = _leader.Effects();
        Assert.Equal(new NotLeader(new NodeName("n2")) { NothingDone = true }, Assert.Single(effects.OfType<AnswerRequests<string>>()).Reply);
        Assert.Equal((RefusalKind.NotLeader, DriverUnderTest.Second), Assert.Single(effects.OfType<StateNotConfirmed>()) is var told ? (told.Kind, told.LeaderHint) : default);
    }

    /// <summary>The process may have stood still since.</summary>
    [Fact]
    public void Values_of_a_lease_that_is_over_are_not_shown_and_a_round_is_asked_for_instead()
    {
        var read = new ReadKeys<string>([new KeyRead<string>("caller", Request)], Lease: _leader.Replica.Status.Term);

        Assert.False(_leader.Replica.CheckLeaseOrRetry(read));

        var again = Assert.Single(AnswerRounds(_leader).OfType<ReadKeys<string>>());
        Assert.Equal(read.Reads.ToArray(), again.Reads);
        Assert.Null(again.Lease);
    }

    [Fact]
    public void A_replica_has_caught_up_once_it_has_what_its_leader_had_committed()
    {
        var started = new ReplicaUnderTest();
        Assert.False(started.Replica.HasCaughtUp);

        AnswerRounds(started);

        Assert.True(started.Replica.HasCaughtUp);
    }

    /// <summary>The second replica answers all that it is sent.</summary>
    private static List<DriverEffect> AnswerRounds(ReplicaUnderTest under)
    {
        var all = new List<DriverEffect>();
        while (under.Effects() is [_, ..] effects)
        {
            all.AddRange(effects);
            foreach (var append in DriverUnderTest.Sent<AppendEntries>(effects).Where(append => append.To == DriverUnderTest.Second))
            {
                DriverUnderTest.Acknowledge(under.Driver, DriverUnderTest.Second, append.Last.Value, append.ReadRound);
            }
        }

        return all;
    }

    private void Read(string caller, ReadTier tier) => _leader.Replica.Read(caller, RequestCodec.Encode(Request with { Tier = tier }));

    private sealed record Question(ReadMode Of) : StateRead(Of);
}
