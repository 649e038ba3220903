using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Replicas;

/// <summary>Reports a replica's status to the node, and its leader to the region. Urgent changes, such as a new leader
/// or term, are reported at once. Mere progress is reported at most once per
/// <see cref="ReplicaReport.Interval"/>.</summary>
internal sealed class ReplicaReporter(ReplicaSpec spec, GroupStore store, IActorContext context, ITimerScheduler timers)
{
    private readonly ShardSizes _sizes = new(store, spec.OnDisk);
    private ReplicaReport? _reported;

    /// <param name="placementVersion">The version of the placement that the replica follows, or 0 if it knows
    /// none.</param>
    /// <param name="isLevel">Whether the replica has caught up with its group since it started.</param>
    /// <param name="standing">The replication progress on a read-only node, and otherwise null.</param>
    public void Report(
        ReplicaStatus status, ImmutableArray<CopyProgress> copies, long placementVersion, bool isLevel,
        ReadOnlyReplicaProgress? standing)
    {
        var changed = _reported is null || _reported.MissesUrgentChange(status, isLevel);
        if (changed)
        {
            spec.Counters.Update(status);
        }

        if (changed && spec.ReplicaLocations.NodeOf(status.Leader) is { } leaderNode)
        {
            spec.Region.Tell(new LeaderIs(spec.Group, leaderNode));
        }

        spec.Counters.Copies = copies;
        if (status.Role == ReplicaRole.Leader)
        {
            _sizes.CountWhenDue();
        }

        var sizes = _sizes.Sizes;
        var hasMoved = _reported is null || _reported.MissesProgress(status, copies, sizes, placementVersion)
            || _reported.ReadOnlyProgress != standing;
        var handOffs = store.Shards?.HandOffs;
        if (changed || _reported!.MissesStepOfMove(handOffs, copies)
            || (hasMoved && !timers.IsTimerActive(nameof(ReportDue))))
        {
            _reported = new ReplicaReport(spec.Group, status, handOffs, copies, sizes)
            {
                PlacementVersion = placementVersion,
                IsCaughtUp = isLevel,
                ReadOnlyProgress = standing,
            };
            timers.StartSingleTimer(nameof(ReportDue), ReportDue.Instance, ReplicaReport.Interval);
            context.Parent.Tell(new ReplicaReported(_reported));
        }
    }
}

/// <summary>Tells a replica that the interval since its last report has passed.</summary>
internal sealed class ReportDue : IDeadLetterSuppression
{
    public static readonly ReportDue Instance = new();
}
