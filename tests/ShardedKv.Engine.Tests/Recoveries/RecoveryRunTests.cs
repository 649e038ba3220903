using System.Collections.Immutable;
using ShardedKv.Core.Operations;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Engine.Tests.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Recoveries;

public sealed class RecoveryRunTests
{
    /// <summary>The number of a cluster's first recovery, without a salt.</summary>
    private const long Number = 1 << 16;

    [Theory, InlineData(0, false), InlineData(Number, true)]
    public void A_recovery_ends_once_a_group_has_resumed_even_if_new_nodes_have_its_majority(long resumedBy, bool ends)
    {
        var (meta, survivor) = (new Fleet(nodes: 3, groups: 1).State, MetaUnderTest.Node(1));
        var placement = meta.Placements[new GroupId(1)];
        var members = Membership.Of(placement.Founders);
        var before = new NodeSurvey(survivor, meta.Cluster, meta, [], []);
        var plan = new RecoveryPlan(meta.Cluster, [survivor.Name], [], [], [], []);
        var run = new RecoveryRun(Survivors.Of(meta.Cluster, [before])!, plan, plan, salt: 0);
        var sizes = ImmutableSortedDictionary<GroupId, int>.Empty.Add(placement.Group, 3);
        var findings = new ReplicaFindings(
            default, default, members, Leads: true, new RecoveryMark(Number, resumedBy, false), default, []);

        run.Next([before with
        {
            Meta = meta with { Recovery = new(Number, meta.Version - 1, default, default, [], [], sizes) },
            Replicas = [new(survivor.Name, placement.Group, placement.Replicas[0].Replica, members, false, findings)],
        }]);

        Assert.Equal(ends, run.Outcome is RecoveryAnswer.Recovered);
    }
}
