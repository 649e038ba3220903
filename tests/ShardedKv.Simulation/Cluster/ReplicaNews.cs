using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Store;
using ShardedKv.Simulation.Nodes;

namespace ShardedKv.Simulation.Cluster;

/// <summary>What a replica tells its node: its reports and, for the meta group, each new or confirmed state.</summary>
internal sealed class ReplicaNews(ReplicaContext context, ClusterShell node)
{
    /// <summary>Simulated replicas do not measure their shards.</summary>
    private static readonly ImmutableSortedDictionary<ShardId, RangeSize> Sizes =
        ImmutableSortedDictionary<ShardId, RangeSize>.Empty;

    private ReplicaReport? _reported;
    private TimeSpan _reportedAt;
    private MetaState? _told;

    private MetaState? State => (context.AnyMachine as MetaGroupMachine)?.State;

    /// <summary>Called after the effects of each input.</summary>
    public void Tell()
    {
        if (context.IsOver)
        {
            return;
        }

        if (State is { } state && !ReferenceEquals(state, _told))
        {
            _told = state;
            node.Post(() => node.Applied(state));
        }

        if (IsReportDue())
        {
            Report();
        }
    }

    public void Confirmed(MetaRead read)
    {
        if (State is { } state)
        {
            node.Post(() => node.Confirmed(read, state));
        }
    }

    private bool IsReportDue()
    {
        var (replica, status) = (context.Replica, context.Replica.Status);
        return _reported is null
            || _reported.MissesUrgentChange(status, replica.HasCaughtUp)
            || (context.World.Time.Now - _reportedAt >= ReplicaReport.Interval
                && _reported.MissesProgress(status, replica.Copies, Sizes, replica.PlacementVersion));
    }

    private void Report()
    {
        var replica = context.Replica;
        var report = new ReplicaReport(
            context.Disk.Group, replica.Status, context.Shards?.HandOffs, replica.Copies, Sizes)
        {
            PlacementVersion = replica.PlacementVersion,
            IsCaughtUp = replica.HasCaughtUp,
        };
        (_reported, _reportedAt) = (report, context.World.Time.Now);
        node.Post(() =>
        {
            // In the product, no report arrives after the news that the replica has ended.
            if (!context.IsOver)
            {
                node.Reported(report);
            }
        });
    }
}

/// <summary>A linearizable read of the meta group's state, at any of its replicas.</summary>
/// <param name="Asker">The node that asks; null: this one.</param>
internal sealed record MetaRead(NodeName? Asker, MetaQuestion Question) : StateRead(ReadMode.Forwarded);
