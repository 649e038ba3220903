using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Recoveries;

/// <summary>Of five nodes, n1 and n2 survive. g1 is on n1 to n3 and keeps its majority, g2 is on all five and loses it,
/// and g3 is on n3 to n5 and is gone. The cluster has one shard, which the surviving configuration gives to
/// g1.</summary>
public sealed class RecoveryPlanTests
{
    private static readonly ShardId Shard = new(0);
    private static readonly NodeName N1 = new("n1");
    private static readonly NodeName N2 = new("n2");
    private static readonly MetaState Meta = Cluster();

    [Fact]
    public void A_group_goes_on_from_its_newest_log_and_a_shard_with_a_majority_is_not_at_risk()
    {
        var plan = PlanOf(Surveys([Serving(1)], []));

        Assert.Equal(["n3", "n4", "n5"], plan.LostNodes.Select(node => node.Value));
        Assert.Equal([new(new(0), N1), new(new(2), N2), new RebuiltGroup(new(3), null)], plan.RebuiltGroups.ToArray());
        Assert.Empty(plan.ShardsAtRisk);
    }

    [Theory, InlineData(FeatureLevels.Oldest - 1, FeatureLevels.Oldest), InlineData(FeatureLevels.Oldest, null)]
    public void The_plan_names_the_feature_level_if_the_recovery_raises_it(int level, int? raised)
    {
        var surveys = Surveys([Serving(1)], []).Select(one => one with { Meta = Meta with { FeatureLevel = level } });

        Assert.Equal(raised, PlanOf([.. surveys]).RaisesLevelTo);
    }

    [Fact]
    public void A_shard_that_was_handed_to_a_lost_group_is_at_risk_and_keeps_its_frozen_copy()
    {
        var plan = PlanOf(Surveys([Frozen(to: 3)], []));

        Assert.Equal(Shard, Assert.Single(plan.ShardsAtRisk));
        Assert.Empty(plan.EmptyShards);
    }

    [Fact]
    public void A_shard_goes_on_from_its_newest_complete_copy()
    {
        Assert.Equal(new GroupId(2), OwnerOf(Surveys([Frozen(to: 2)], [Serving(2)])));
        Assert.Equal(
            new GroupId(1), OwnerOf(Surveys([Frozen(to: 2)], [Serving(2) with { State = ShardState.Staging }])));
    }

    [Fact]
    public void A_shard_without_a_copy_is_named_as_empty() =>
        Assert.Equal(Shard, Assert.Single(PlanOf(Surveys([], [])).EmptyShards));

    [Fact]
    public void There_is_no_plan_while_a_survivor_hears_a_node_that_does_not_answer()
    {
        var surveys = Surveys([Serving(1)], []);
        surveys[1] = surveys[1] with { Heard = [N1, new NodeName("n3")] };

        Assert.StartsWith("n3 did not answer", RefusalOf(surveys), StringComparison.Ordinal);
    }

    [Fact]
    public void There_is_no_plan_while_a_replica_that_may_be_the_most_advanced_is_down()
    {
        var surveys = Surveys([Serving(1)], []);
        var replicas = surveys[1].Replicas;
        surveys[1] = surveys[1] with { Replicas = replicas.SetItem(1, replicas[1] with { State = null }) };

        Assert.StartsWith("the replica of g2 on n2 is not running", RefusalOf(surveys), StringComparison.Ordinal);
    }

    private static ShardCopyFindings Serving(long generation) =>
        new(Shard, new ConfigNumber(generation), ShardState.Serving, 7, null, null);

    private static ShardCopyFindings Frozen(int to) =>
        Serving(1) with { State = ShardState.Frozen, LostAt = new ConfigNumber(2), To = new GroupId(to) };

    private static RecoveryPlan PlanOf(NodeSurvey[] surveys) =>
        Assert.IsType<RecoveryAnswer.Planned>(RecoveryPlanner.Inspect(N1, surveys).Answer).Plan;

    private static string RefusalOf(NodeSurvey[] surveys) =>
        Assert.IsType<RecoveryAnswer.Refused>(RecoveryPlanner.Inspect(N1, surveys).Answer).Reason;

    private static GroupId? OwnerOf(NodeSurvey[] surveys) =>
        ShardFates.Of(Survivors.Of(Meta.Cluster, surveys)!)[0].Group;

    /// <summary>n1 leads g1. In g2, n1 has the longer log, and n2 the one with the newer term.</summary>
    private static NodeSurvey[] Surveys(
        ImmutableArray<ShardCopyFindings> ofG1, ImmutableArray<ShardCopyFindings> ofG2) =>
    [
        new(Meta.Nodes[N1], Meta.Cluster, Meta, [N2],
            [Replica(N1, 1, 9, 2, ofG1, leads: true), Replica(N1, 2, 9, 1, [])]),
        new(Meta.Nodes[N2], Meta.Cluster, Meta, [N1], [Replica(N2, 1, 9, 2, ofG1), Replica(N2, 2, 8, 2, ofG2)]),
    ];

    private static ReplicaSurvey Replica(
        NodeName node, int group, long index, long term, ImmutableArray<ShardCopyFindings> copies, bool leads = false)
    {
        var placement = Meta.Placements[new GroupId(group)];
        var (members, last) = (Membership.Of(placement.Founders), new LogPosition(new LogIndex(index), new Term(term)));
        var state = new ReplicaFindings(last.Term, last, members, leads, default, new ConfigNumber(2), copies);
        return new(node, placement.Group, placement.Replicas.Single(one => one.Node == node).Replica, members, false,
            state);
    }

    private static MetaState Cluster()
    {
        var nodes = Enumerable.Range(1, 5)
            .Select(number => new NodeRecord(new($"n{number}"), new(new Guid(number, 0, 0, new byte[8])), "", ""))
                .ToArray();
        Placement[] placements = [On(0, 2..), On(1, ..3), On(2, ..), On(3, 2..)];
        return new MetaState(
            new ClusterId(Guid.AllBitsSet), new StoreLimits(), 1, 1,
            nodes.ToImmutableSortedDictionary(node => node.Name, node => node),
            [new Configuration(new ConfigNumber(1), 1, InitialPlan.Spread(1, [new GroupId(1)]))],
            placements.ToImmutableSortedDictionary(placement => placement.Group, placement => placement), 1, "", 4, 40);

        Placement On(int group, Range which) => new(new GroupId(group), 1,
        [
            .. nodes[which].Select((node, place) =>
                new ReplicaPlacement(new ReplicaId((10 * group) + place + 1), node.Name, node.Incarnation)),
        ]);
    }
}
