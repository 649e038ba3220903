using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Tests.Harness;

namespace ShardedKv.Raft.Tests.Elections;

public sealed class SplitVoteTests
{
    private readonly ScenarioCluster cluster = ScenarioCluster.Of(replicas: 3);

    [Theory]
    [InlineData(true, 1), InlineData(false, null)]
    public void Of_two_replicas_whose_pre_votes_cross_one_yields(bool avoids, int? leader)
    {
        AvoidSplitVotes(avoids);
        cluster.Isolate(3);

        cluster.PreCampaign(1);
        cluster.PreCampaign(2);
        cluster.Settle();

        Assert.Equal(leader, cluster.Leader);
    }

    [Fact]
    public void A_rival_that_cannot_receive_is_yielded_to_only_once()
    {
        AvoidSplitVotes(true);
        cluster.Cut(2, 1);
        cluster.Cut(3, 1);

        var leaders = Enumerable.Range(0, 2).Select(_ =>
        {
            cluster.PreCampaign(1);
            cluster.PreCampaign(2);
            cluster.Settle();
            return cluster.Leader;
        }).ToList();

        Assert.Equal([null, 2], leaders);
    }

    [Fact]
    public void Nobody_yields_to_a_learner()
    {
        ReplicaId learner = new(1), voter = new(2);
        var group = ScenarioCluster.Of(replicas: 3, initial: Membership.Of(voter, new(3)).WithLearners(learner));
        var live = group.Replica(2).Live!;
        live.AvoidSplitVotes(true);

        group.PreCampaign(2);
        group.Deliver(new RequestPreVote(live.Status.LastLog) { From = learner, To = voter, Term = group.TermOf(2) });
        group.Settle();

        Assert.Equal(2, group.Leader);
    }

    private void AvoidSplitVotes(bool avoids) =>
        Array.ForEach(cluster.Ids, id => cluster.Replica(id).Live!.AvoidSplitVotes(avoids));
}
