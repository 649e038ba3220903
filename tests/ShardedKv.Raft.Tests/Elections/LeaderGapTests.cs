using ShardedKv.Raft.Tests.Harness;

namespace ShardedKv.Raft.Tests.Elections;

public sealed class LeaderGapTests
{
    private const int TickMilliseconds = 100;

    private readonly ScenarioCluster cluster = ScenarioCluster.Of(replicas: 3);

    public LeaderGapTests()
    {
        cluster.Campaign(1);
        cluster.Run(ticks: 3);
    }

    [Fact]
    public void A_new_leader_knows_for_how_long_its_voters_heard_no_leader()
    {
        ReportSilence();
        cluster.Isolate(1);

        cluster.Run(ticks: 5);
        cluster.Campaign(2);
        cluster.Settle();

        Assert.InRange(cluster.StatusOf(2)!.LeaderGapMilliseconds, 4 * TickMilliseconds, 7 * TickMilliseconds);
    }

    [Fact]
    public void A_voter_that_has_just_heard_the_old_leader_shortens_the_gap()
    {
        ReportSilence();
        cluster.Cut(1, 2);
        cluster.Cut(2, 1);

        cluster.Run(ticks: 8);
        cluster.Campaign(2);
        cluster.Settle();

        Assert.Contains(2, cluster.Leaders);
        Assert.InRange(cluster.StatusOf(2)!.LeaderGapMilliseconds, 0, 2 * TickMilliseconds);
    }

    [Fact]
    public void The_vote_of_the_old_leader_leaves_no_gap()
    {
        ReportSilence();
        cluster.Isolate(3);
        cluster.Cut(1, 2);
        cluster.Run(ticks: 5);

        cluster.Heal();
        cluster.Isolate(3);
        cluster.Campaign(2);
        cluster.Settle();

        Assert.Equal((2, 0L), (cluster.Leader, cluster.StatusOf(2)!.LeaderGapMilliseconds));
    }

    [Fact]
    public void Votes_keep_their_old_format_until_they_are_told_to_report()
    {
        cluster.Isolate(1);

        cluster.Run(ticks: 5);
        cluster.Campaign(2);
        cluster.Settle();

        Assert.Equal((2, 0L), (cluster.Leader, cluster.StatusOf(2)!.LeaderGapMilliseconds));
    }

    private void ReportSilence() => Array.ForEach(cluster.Ids, id => cluster.Replica(id).Live!.ReportSilenceInVotes());
}
