using System.Runtime.CompilerServices;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Tests.Members;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Tests.Deployments;

/// <summary>A node that outlives others keeps nothing of them in its memory.</summary>
public sealed class ForgettingTests
{
    [Theory]
    [InlineData(false), InlineData(true)]
    public void A_node_that_is_not_the_controller_forgets_the_report_of_a_departed_node(bool isNew)
    {
        var fleet = new Fleet(nodes: 5, groups: 1);
        var node = new NodeInFleet(fleet, 4, new HostTraits { IsNew = isNew });
        node.Pass();
        var report = Give(() => new NodeFacts(new NodeName("n5")), node.Node.RecordReport);

        fleet.Die(5);
        fleet.Run();
        node.Pass();

        GC.Collect();
        Assert.False(report.IsAlive);
        GC.KeepAlive(node);
    }

    [Fact]
    public void A_replica_forgets_the_checkpoints_of_former_members()
    {
        var (self, former, successor) = (new ReplicaId(1), new ReplicaId(2), new ReplicaId(3));
        var comparison = new StateComparison(self);
        var checkpoint = Give(
            () => new StateCheckpoint(new LogIndex(5), []),
            given => comparison.Add(former, given, Membership.Of(self, former)));

        comparison.Add(self, new StateCheckpoint(new LogIndex(9), []), Membership.Of(self, successor));

        GC.Collect();
        Assert.False(checkpoint.IsAlive);
        GC.KeepAlive(comparison);
    }

    /// <summary>In a method of its own, so that no variable of the test keeps the object alive.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference Give<T>(Func<T> create, Action<T> take)
        where T : class
    {
        var given = create();
        take(given);
        return new WeakReference(given);
    }
}
