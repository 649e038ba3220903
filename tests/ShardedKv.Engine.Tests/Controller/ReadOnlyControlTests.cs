using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Tests.Deployments;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Controller;

/// <summary>How the voters n1 to n3 and their controller treat the read-only node n4.</summary>
public sealed class ReadOnlyControlTests
{
    private static readonly NodeRecord Reader = MetaUnderTest.Node(4) with { IsReadOnly = true };
    private static readonly NodeName First = new("n1");
    private static readonly NodeName[] Voters = [new("n2"), new("n3")];

    private readonly Fleet fleet = new(nodes: 3, groups: 3, auto: true);

    public ReadOnlyControlTests() => Register(Reader);

    [Fact]
    public void It_gets_no_group_and_replaces_no_lost_voter()
    {
        Assert.Empty(fleet.Run());

        fleet.Die(3);
        fleet.Run();

        Assert.Equal([3, 3, 3, 0], fleet.Held());
    }

    [Fact]
    public void A_cluster_that_it_joins_before_the_first_configuration_is_laid_out_without_it()
    {
        var meta = MetaUnderTest.Initialized(nodes: 1);
        var settings = MetaUnderTest.Settings(nodes: 1) with { GroupsAuto = true };
        meta.Apply(new RegisterNode(meta.NewRequest(), Reader));
        meta.Acquire();

        meta.Apply(Founding.Next(meta.State, settings));

        Assert.IsType<PutConfiguration>(Founding.Next(meta.State, settings));
        Assert.Equal([First], meta.State.Placements[new GroupId(1)].Replicas.Select(replica => replica.Node));
    }

    [Fact]
    public void Operations_that_would_need_it_as_a_voter_are_refused_with_the_reason()
    {
        Assert.Matches(
            "n4 .*read-only", OperationRules.RefusalOnSubmission(fleet.State, new Join([[First, Reader.Name]])));
        Assert.Matches(
            "4 replicas.* 3,.*read-only", OperationRules.RefusalOnSubmission(fleet.State, new JoinAuto(1, 4)));
        Assert.Matches("g0 .*3 replicas.*none",
            OperationRules.RefusalOnSubmission(fleet.State, new Drain([.. fleet.State.VotingNodes.Keys])));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Its_drain_ends_even_while_a_voter_has_no_successor(bool isDead)
    {
        fleet.Die(isDead ? [3, 4] : [3]);
        fleet.Submit(Retirements.DrainOf(new NodeName("n3"), Retirement.IsReplaced, fleet.State)!);

        var drain = fleet.Submit(new Drain([Reader.Name]));
        fleet.Run();

        Assert.IsType<OperationDone>(fleet.State.OperationOf(drain)!.Outcome);
        Assert.DoesNotContain(Reader.Name, fleet.State.Nodes.Keys);
        Assert.All(fleet.State.Placements.Values, placement => Assert.Empty(placement.ReadOnly));
    }

    [Theory, InlineData(false), InlineData(true)]
    public void It_is_retired_after_a_long_absence_only_if_its_host_is_temporary(bool isTemporary)
    {
        Register(Reader with { IsTemporary = isTemporary });

        fleet.Die(4);
        fleet.Run();

        Assert.Equal(!isTemporary, fleet.State.Nodes.ContainsKey(Reader.Name));
    }

    [Fact]
    public void A_new_voter_neither_waits_for_it_nor_takes_its_place()
    {
        fleet.Away("n4", TimeSpan.FromSeconds(1));
        fleet.Add(5);
        var added = new NodeInFleet(fleet, 5, new HostTraits { IsNew = true });

        added.Pass(60);

        Assert.Null(added.Node.WaitingFor);
        Assert.Empty(fleet.State.Draining());
    }

    [Fact]
    public void A_temporary_voter_does_not_wait_to_hand_its_replicas_to_it()
    {
        var stopping = new NodeInFleet(fleet, 1, new HostTraits { IsTemporary = true });
        stopping.Stopping.UnionWith(fleet.State.VotingNodes.Keys);

        stopping.Pass();

        Assert.False(stopping.Node.Departure.MustWait);
    }

    [Fact]
    public void It_holds_the_feature_level_back_only_while_it_runs_an_older_program()
    {
        var older = fleet.State with { FeatureLevel = FeatureLevels.Known - 1, EpochHolder = "n1/t1" };
        var levels = older.Nodes.Keys.ToDictionary(node => node, _ => FeatureLevels.Known);
        levels[Reader.Name] = older.FeatureLevel;
        Assert.Null(ControllerPlanner.Next(older, fleet.Settings(), fleet.Facts with { FeatureLevels = levels }));

        levels.Remove(Reader.Name);
        fleet.Away("n4", TimeSpan.Zero);

        Assert.IsType<RaiseLevel>(
            ControllerPlanner.Next(older, fleet.Settings(), fleet.Facts with { FeatureLevels = levels }));
    }

    [Fact]
    public void The_cluster_is_steady_while_it_comes_and_goes()
    {
        var controller = new ClusterController(First, fleet.Settings(), spreadsLeaders: true);

        controller.Observe(new MonotonicTime(0), new Term(1), fleet.State, Voters);
        controller.Observe(new MonotonicTime(1_000), new Term(1), fleet.State, [.. Voters, Reader.Name], [Reader.Name]);
        controller.Observe(new MonotonicTime(2_000), new Term(1), fleet.State, Voters);

        Assert.Equal(TimeSpan.FromSeconds(2), controller.Facts(fleet.State).SteadyFor);
    }

    [Fact]
    public void Its_own_preferred_zone_does_not_count_and_leaders_cannot_be_preferred_in_its_zone()
    {
        Register(Reader with { Zone = "far" });
        var controller = new ClusterController(First, fleet.Settings(), spreadsLeaders: true);
        controller.Observe(default, new Term(1), fleet.State, [.. Voters, Reader.Name]);

        controller.RecordReport(new NodeFacts(Reader.Name) { PreferredLeaderZone = "other" });
        controller.RecordReport(new NodeFacts(First) { PreferredLeaderZone = "far" });

        Assert.Matches("preferred-leader-zone.*'far'.*read-only", controller.ZoneWarning(fleet.State));
    }

    private void Register(NodeRecord node) => fleet.Apply(new RegisterNode(fleet.Meta.NewRequest(), node));
}
