using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Groups;

/// <summary>When a group's leader proposes the next configuration, and when again.</summary>
public sealed class ConfigurationFollowerTests
{
    private static readonly MetaState Meta = new(
        default, new StoreLimits(), 1, 1, ImmutableSortedDictionary<NodeName, NodeRecord>.Empty,
        [GroupUnderTest.Configuration(1), GroupUnderTest.Configuration(2)],
        ImmutableSortedDictionary<GroupId, Placement>.Empty, 1, "test", 2, 3);

    private readonly ConfigurationFollower _follower = new();

    [Fact]
    public void Each_number_is_proposed_once_and_the_next_as_soon_as_it_is_applied()
    {
        Assert.True(Proposes(at: 0, Leader(term: 1, last: 10, applied: 10), now: 0));
        Assert.False(Proposes(at: 0, Leader(term: 1, last: 11, applied: 10), now: 900));

        Assert.True(Proposes(at: 1, Leader(term: 1, last: 11, applied: 11), now: 901));
        Assert.False(Proposes(at: 2, Leader(term: 1, last: 12, applied: 12), now: 5_000));
    }

    [Fact]
    public void One_that_the_group_has_refused_comes_again_after_a_pause()
    {
        Assert.True(Proposes(at: 1, Leader(term: 1, last: 10, applied: 10), now: 0));

        Assert.False(Proposes(at: 1, Leader(term: 1, last: 11, applied: 11), now: 199));
        Assert.True(Proposes(at: 1, Leader(term: 1, last: 11, applied: 11), now: 200));
    }

    /// <summary>The place that it was proposed for may never be reached in a group that nobody writes to; its shards would not move until somebody did.</summary>
    [Fact]
    public void One_that_was_cut_from_the_log_with_its_term_comes_again_at_once()
    {
        Assert.True(Proposes(at: 1, Leader(term: 1, last: 1_100, applied: 1_000), now: 0));
        Assert.False(Proposes(at: 1, Leader(term: 2, last: 1_001, applied: 1_001) with { Role = ReplicaRole.Follower }, now: 10));

        Assert.True(Proposes(at: 1, Leader(term: 3, last: 1_003, applied: 1_003), now: 20));
    }

    [Fact]
    public void One_that_never_came_into_the_log_comes_again_after_a_second()
    {
        Assert.True(Proposes(at: 1, Leader(term: 1, last: 10, applied: 10), now: 0));

        Assert.False(Proposes(at: 1, Leader(term: 1, last: 10, applied: 10), now: 999));
        Assert.True(Proposes(at: 1, Leader(term: 1, last: 10, applied: 10), now: 1_000));
    }

    private static ReplicaStatus Leader(long term, long last, long applied) => new(
        new ReplicaId(1), ReplicaRole.Leader, new Term(term), new ReplicaId(1), new LogIndex(applied), new LogIndex(applied), new LogIndex(last),
        new LogPosition(new LogIndex(last), new Term(term)), LogPosition.Zero, Membership.Of([new ReplicaId(1)]), []);

    private bool Proposes(long at, ReplicaStatus status, long now) => _follower.Next(status, new ConfigNumber(at), Meta, new MonotonicTime(now)) is not null;
}
