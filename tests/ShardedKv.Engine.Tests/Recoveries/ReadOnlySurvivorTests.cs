using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Recoveries;

/// <summary>The voters n1 to n3 and the read-only nodes n4 and n5 all host g1 with s0, and g2 with s1.</summary>
public sealed class ReadOnlySurvivorTests
{
    private const long Number = 1 << 16;

    private static readonly GroupId G1 = new(1);
    private static readonly GroupId G2 = new(2);
    private static readonly ShardId S0 = new(0);
    private static readonly MetaState Meta = Cluster();

    [Fact]
    public void The_plan_says_who_is_promoted_when_it_last_heard_a_lost_voter_and_what_it_is_known_to_lack()
    {
        var survey = Changed(Survey(4), G1, state => state with { KnownCommit = new LogIndex(25) }) with
        {
            Contacts = new Dictionary<string, long> { ["n1"] = 5_000, ["n2"] = 7_000 },
            CaughtUpAt = 3_000,
        };

        var plan = PlanOf(survey);

        var expected = new ReadOnlySurvivor
        {
            Node = Node(4).Name,
            BecomesVoter = true,
            LastContact = DateTimeOffset.FromUnixTimeMilliseconds(7_000),
            LastCaughtUp = DateTimeOffset.FromUnixTimeMilliseconds(3_000),
            MissingEntries = 15,
        };
        Assert.Equal(expected, Assert.Single(plan.ReadOnlyNodes));
        Assert.Equal(["n1", "n2", "n3", "n5"], plan.LostNodes.Select(node => node.Value));
        Assert.Equal([0, 1], plan.ShardsAtRisk.Select(shard => shard.Value));
        Assert.Empty(plan.EmptyShards);
    }

    [Fact]
    public void Contact_with_a_surviving_voter_says_nothing_about_the_lost_ones()
    {
        var survey = Survey(4) with { Contacts = new Dictionary<string, long> { ["n3"] = 9_000 } };

        var lag = Assert.Single(PlanOf(Survey(3), survey).ReadOnlyNodes);

        Assert.Equal(new ReadOnlySurvivor { Node = Node(4).Name }, lag);
    }

    [Fact]
    public void There_is_no_plan_while_a_read_only_node_hears_a_voter()
    {
        var answer = RecoveryPlanner.Inspect(Node(4).Name, [Survey(4) with { Heard = [Node(1).Name] }]).Answer;

        Assert.StartsWith(
            "n1 did not answer", Assert.IsType<RecoveryAnswer.Refused>(answer).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_promoted_node_stays_a_voter_whatever_its_settings_say()
    {
        var state = Recovered(TookOver(TookOver(Survey(4), G1), G2));

        Assert.False(state.IsReadOnly(Node(4).Name));
        Assert.Equal(["n4", "n4", "n4"], state.Placements.Values.Select(Text));
        Assert.Equal([3, 3, 3], state.Recovery!.Sizes.Values);
        Assert.Null(Registration.Refusal(state, Node(4)));
        Assert.False(Registration.IsDue(state, Node(4)));

        var moved = Apply(state, new RegisterNode(default, Node(4) with { Address = "elsewhere:1" }));
        Assert.Equal(MetaUnderTest.Node(4) with { Address = "elsewhere:1" }, moved.Nodes[Node(4).Name]);
    }

    [Fact]
    public void An_absent_read_only_node_is_barred_and_joins_again_with_an_empty_directory()
    {
        var state = Recovered(TookOver(TookOver(Survey(4), G1), G2));

        Assert.StartsWith(
            "the cluster was recovered without", Registration.Refusal(state, Node(5)), StringComparison.Ordinal);

        var wiped = MetaUnderTest.Node(5, incarnation: 1) with { IsReadOnly = true };
        Assert.Equal("n4 n5:read-only", Text(Apply(state, new RegisterNode(default, wiped)).Placements[G1]));
    }

    [Fact]
    public void A_group_goes_on_from_a_read_only_node_only_if_that_is_ahead_of_the_voters()
    {
        var ahead = Changed(Survey(4), G2, state => state with { LastLog = At(11) });

        var plan = PlanOf(Survey(3), ahead);

        Assert.Equal(["n3", "n3", "n4"], plan.RebuiltGroups.Select(group => group.Node!.Value.Value));
    }

    [Fact]
    public void A_read_only_node_hands_its_group_to_a_surviving_voter_and_then_follows_it()
    {
        var state = Recovered(TookOver(Survey(3), G1), TookOver(Survey(4), G2));

        Assert.True(state.IsReadOnly(Node(4).Name));
        Assert.Null(Registration.Refusal(state, Node(4)));
        Assert.Equal(["n3 n4:read-only", "n3 n4:read-only", "n3 n4:leaving"], state.Placements.Values.Select(Text));
        Assert.True(state.Placements[G1].ReadOnly[0].Replica.Value >= Meta.NextReplica);

        var handing = state.Placements[G2];
        var handed = Apply(
            state, new RemoveReplica(default, state.Epoch, G2, handing.Version, handing.Replicas[1].Replica));
        Assert.Equal("n3 n4:read-only", Text(handed.Placements[G2]));
    }

    [Fact]
    public void A_group_with_a_majority_keeps_its_read_only_replica_and_gets_no_voter_for_an_absent_one()
    {
        var leader = Changed(TookOver(Survey(1), G2), G1, state => state with { Leads = true });

        var placement = Recovered(leader, Survey(2), Survey(4)).Placements[G1];

        Assert.Equal("n1 n2 n3 n4:read-only", Text(placement));
        Assert.Equal(Meta.Placements[G1].ReadOnly[0], placement.ReadOnly[0]);
        Assert.Equal(Meta.Placements[G1].Newest, placement.Newest);
    }

    [Fact]
    public void A_repeated_recovery_makes_no_voter_of_a_learner_that_the_first_one_has_given_up()
    {
        var placements = Meta.Placements.SetItem(G1, Meta.Placements[G1].Next(Meta.Placements[G1].Replicas) with
        {
            ReadOnly = [],
        });
        var leader = Changed(TookOver(Survey(1), G2), G1, state => state with { Leads = true });
        var given = Meta with { Placements = placements };

        var state = Recovered(leader with { Meta = given }, Survey(2) with { Meta = given });

        Assert.Equal("n1 n2 n3", Text(state.Placements[G1]));
    }

    [Theory]
    [InlineData(ShardState.Serving, ShardState.Serving, 2)]
    [InlineData(ShardState.Serving, ShardState.Staging, 1)]
    [InlineData(ShardState.Frozen, ShardState.Staging, 1)]
    internal void A_move_that_is_seen_half_done_leaves_the_shard_with_its_newest_complete_copy(
        ShardState source, ShardState target, int owner)
    {
        var survey = Moving([Copy(0, 1, source)], Copy(0, 2, target));

        var state = Recovered(TookOver(TookOver(survey, G1), G2));

        Assert.Equal(new GroupId(owner), state.LastConfiguration().Shards[0].Group);
        Assert.Empty(state.Recovery!.IncompleteShards);
    }

    [Fact]
    public void A_shard_that_its_source_has_deleted_keeps_the_unfinished_copy_and_the_plan_says_so()
    {
        var survey = Moving([], Copy(0, 2, ShardState.Staging));

        var (plan, state) = (PlanOf(survey), Recovered(TookOver(TookOver(survey, G1), G2)));

        Assert.Equal(S0, Assert.Single(plan.IncompleteShards));
        Assert.Empty(plan.EmptyShards);
        Assert.Equal(S0, Assert.Single(state.Recovery!.IncompleteShards));
        Assert.Equal(G2, state.LastConfiguration().Shards[0].Group);
        Assert.Matches("part of s0", RecoveryPlanner.Excess(plan, plan with { IncompleteShards = [] }));
    }

    [Fact]
    public void A_shard_of_which_nothing_has_arrived_is_named_as_empty()
    {
        var survey = Moving([], Copy(0, 2, ShardState.Staging) with { IsUnfinished = false });

        Assert.Equal(S0, Assert.Single(PlanOf(survey).EmptyShards));
    }

    private static NodeRecord Node(int number) => MetaUnderTest.Node(number) with { IsReadOnly = number > 3 };

    private static LogPosition At(long index) => new(new LogIndex(index), new Term(1));

    private static string Text(Placement placement) => string.Join(' ', placement.Replicas
        .Select(replica => replica.Node.Value + (replica.IsLeaving ? ":leaving" : ""))
        .Concat(placement.ReadOnly.Select(replica => replica.Node.Value + ":read-only")));

    [Fact]
    public void The_numbers_of_earlier_recoveries_are_kept()
    {
        var state = Meta;
        var survey = TookOver(TookOver(Survey(4), G1), G2);

        foreach (var number in (long[])[7, 8, 9])
        {
            var survivors = Survivors.Of(Meta.Cluster, [survey with { Meta = state }])!;
            var recovered = RecoveredMeta.Of(survivors, ShardFates.Of(survivors), number);
            state = MetaStateCodec.Decode(MetaStateCodec.Encode(recovered));
        }

        Assert.Equal([7, 8, 9], state.Recovery!.Lineage.AsEnumerable());
    }

    private static MetaState Apply(MetaState state, MetaCommand command) =>
        MetaRules.Apply(state, command, new LogIndex(5)).Next!;

    private static NodeSurvey[] Sent(NodeSurvey[] surveys) =>
        [.. surveys.Select(survey => SurveyCodec.DecodeSurvey(SurveyCodec.Encode(survey)))];

    private static RecoveryPlan PlanOf(params NodeSurvey[] surveys) =>
        Assert.IsType<RecoveryAnswer.Planned>(RecoveryPlanner.Inspect(surveys[0].Node.Name, Sent(surveys)).Answer).Plan;

    private static MetaState Recovered(params NodeSurvey[] surveys)
    {
        var survivors = Survivors.Of(Meta.Cluster, Sent(surveys))!;
        return MetaStateCodec.Decode(
            MetaStateCodec.Encode(RecoveredMeta.Of(survivors, ShardFates.Of(survivors), Number)));
    }

    private static ShardCopyFindings Copy(int shard, long generation, ShardState state) =>
        new(new ShardId(shard), new ConfigNumber(generation), state, 7, null, null)
        {
            IsUnfinished = state == ShardState.Staging,
            LostAt = state == ShardState.Frozen ? new ConfigNumber(2) : null,
            To = state == ShardState.Frozen ? G2 : null,
        };

    /// <summary>n4, while s0 moves from g1 to g2.</summary>
    private static NodeSurvey Moving(ImmutableArray<ShardCopyFindings> atSource, ShardCopyFindings atTarget) => Changed(
        Changed(Survey(4), G1, state => state with { Copies = atSource }),
        G2,
        state => state with { Copies = state.Copies.Add(atTarget) });

    private static NodeSurvey TookOver(NodeSurvey survey, GroupId group) => Changed(survey, group, state => state with
    {
        Term = new Term(9),
        LastLog = new LogPosition(new LogIndex(13), new Term(9)),
        Members = Membership.Of(survey.Replicas.Single(replica => replica.Group == group).Replica),
        Leads = true,
        Mark = new RecoveryMark(Number, 0, IsRolledBack: true),
    });

    private static NodeSurvey Changed(NodeSurvey survey, GroupId group, Func<ReplicaFindings, ReplicaFindings> change)
    {
        var replica = survey.Replicas.Single(one => one.Group == group);
        var changed = replica with { State = change(replica.State!) };
        return survey with { Replicas = survey.Replicas.Replace(replica, changed) };
    }

    private static NodeSurvey Survey(int number)
    {
        var node = Node(number);
        return new NodeSurvey(node, Meta.Cluster, Meta, [], [Replica(G1), Replica(G2)]);

        ReplicaSurvey Replica(GroupId group)
        {
            var placement = Meta.Placements[group];
            var founders = Membership.Of(placement.Founders);
            var members = founders.WithLearners(placement.ReadOnly.Select(replica => replica.Replica));
            var state = new ReplicaFindings(
                new Term(1), At(10), members, false, default, new ConfigNumber(1),
                [Copy(group.Value - 1, 1, ShardState.Serving)]);
            var own = placement.Hosted.Single(replica => replica.Node == node.Name).Replica;
            return new ReplicaSurvey(node.Name, group, own, founders, false, state with { IsApplied = true });
        }
    }

    private static MetaState Cluster()
    {
        var meta = new Fleet(nodes: 3, groups: 2).Meta;
        meta.Apply(new RegisterNode(meta.NewRequest(), Node(4)));
        meta.Apply(new RegisterNode(meta.NewRequest(), Node(5)));
        return meta.State;
    }
}
