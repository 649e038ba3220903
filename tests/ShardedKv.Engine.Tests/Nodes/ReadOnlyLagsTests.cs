using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Nodes;

/// <summary>The leader of g1 measures the replica on the read-only node n4.</summary>
public sealed class ReadOnlyLagsTests
{
    private static readonly GroupId Group = new(1);
    private static readonly ReplicaId Leader = new(1);
    private static readonly ReplicaId Learner = new(4);

    private static readonly MetaState Meta = new(
        new ClusterId(Guid.Empty),
        new StoreLimits(),
        2,
        9,
        ImmutableSortedDictionary<NodeName, NodeRecord>.Empty,
        [],
        ImmutableSortedDictionary<GroupId, Placement>.Empty.Add(
            Group,
            new Placement(Group, 1, [new ReplicaPlacement(Leader, new NodeName("n1"), default)])
            {
                ReadOnly = [new ReplicaPlacement(Learner, new NodeName("n4"), default)],
            }),
        1,
        "",
        3,
        12);

    private readonly ReadOnlyLags _lags = new();

    [Fact]
    public void A_node_that_has_everything_of_an_idle_group_has_no_lag()
    {
        Look(time: 0, commit: 7, match: 7);

        Assert.Equal(new ReadOnlyLag("n4", 0, 0), Look(time: 60_000, commit: 7, match: 7));
    }

    [Fact]
    public void The_lag_is_the_age_of_the_oldest_commit_that_the_node_lacks()
    {
        Look(time: 1_000, commit: 10, match: 7);
        Look(time: 2_000, commit: 20, match: 7);

        Assert.Equal(new ReadOnlyLag("n4", 13, 4_000), Look(time: 5_000, commit: 20, match: 7));
        Assert.Equal(new ReadOnlyLag("n4", 10, 4_000), Look(time: 6_000, commit: 20, match: 10));
        Assert.Equal(new ReadOnlyLag("n4", 0, 0), Look(time: 7_000, commit: 20, match: 20));
    }

    [Fact]
    public void A_long_absence_is_counted_from_its_first_missed_commit()
    {
        for (var second = 0; second < 1_000; second++)
        {
            Look(time: second * 1_000, commit: 8 + second, match: 7);
        }

        Assert.Equal(new ReadOnlyLag("n4", 1_000, 999_000), Assert.Single(_lags.Current));
    }

    [Fact]
    public void A_node_that_no_longer_leads_reports_nothing()
    {
        Look(time: 0, commit: 10, match: 7);

        _lags.Update(Meta, [], new MonotonicTime(1_000));

        Assert.Empty(_lags.Current);
    }

    private ReadOnlyLag Look(long time, long commit, long match)
    {
        var index = new LogIndex(commit);
        var status = new ReplicaStatus(
            Leader, ReplicaRole.Leader, new Term(1), Leader, index, index, index, default, default,
            Membership.Of([Leader]).WithLearners([Learner]), [new FollowerStatus(Learner, new LogIndex(match))]);
        var report = new ReplicaReport(Group, status, null, [], ImmutableSortedDictionary<ShardId, RangeSize>.Empty);
        _lags.Update(Meta, [report], new MonotonicTime(time));
        return Assert.Single(_lags.Current);
    }
}
