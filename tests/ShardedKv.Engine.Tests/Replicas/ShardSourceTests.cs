using ShardedKv.Core.Keys;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>g2 fetches a shard of g1.</summary>
public sealed class ShardSourceTests
{
    private static readonly GroupId Target = new(2);
    private static readonly ShardId Shard = new(3);
    private static readonly ConfigNumber Number = new(5);
    private static readonly PullRows Rows = new(Shard, Number, LogIndex.Zero, default);

    private readonly ReplicaUnderTest _source = new();

    [Fact]
    public void Only_the_leader_answers()
    {
        var follower = new ReplicaUnderTest(leads: false);

        follower.Replica.Receive("asker", Target, Rows);

        Assert.Equal(
            new AnswerGroup<string>("asker", Target, new PullRefused(Shard, Number, LogIndex.Zero, PullRefusal.NotLeader)),
            follower.Single<AnswerGroup<string>>());
    }

    [Fact]
    public void Eight_answers_are_read_at_a_time_and_who_comes_ninth_asks_again()
    {
        for (var i = 0; i < 8; i++)
        {
            _source.Replica.Receive("asker", Target, Rows);
            Assert.Equal(Rows with { Slowdown = Slowdown.NoClients }, _source.Single<ReadShard<string>>().Question);
        }

        _source.Replica.Receive("ninth", Target, Rows);
        Assert.Equal(PullRefusal.NotReady, Assert.IsType<PullRefused>(_source.Single<AnswerGroup<string>>().Answer).Reason);

        _source.Replica.ShardRead(null);
        _source.Replica.Receive("ninth", Target, Rows);
        Assert.Equal("ninth", _source.Single<ReadShard<string>>().Origin);
    }

    [Fact]
    public void An_order_to_delete_the_shard_is_answered_once_it_is_applied()
    {
        _source.Replica.Receive("asker", Target, new CollectRequest(Shard, Number));
        var effects = _source.Effects();
        Assert.Empty(effects.OfType<AnswerGroup<string>>());

        _source.Replica.HandOffApplied(Assert.Single(effects.OfType<ApplyEntry<string>>()).Tags[0], new HandOffDone());

        Assert.Equal(new AnswerGroup<string>("asker", Target, new CollectAnswer(Shard, Number)), _source.Single<AnswerGroup<string>>());
    }

    [Fact]
    public void An_order_whose_fate_is_not_known_has_to_be_given_again()
    {
        _source.Replica.Receive("asker", Target, new CollectRequest(Shard, Number));
        Assert.True(_source.Replica.TryNextEffect(out _));

        _source.Depose();

        Assert.Equal(PullRefusal.NotReady, Assert.IsType<PullRefused>(_source.Single<AnswerGroup<string>>().Answer).Reason);
    }
}
