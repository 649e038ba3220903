using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Actors.Messages;
using ShardedKv.Core.HandOff;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Replicas;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Replicas;

/// <summary>Tells node and region how a replica stands: on every change of leader or term, otherwise with the first change after a pause,
/// since a status page is no hot path.</summary>
internal sealed class ReplicaReporter(ReplicaSpec spec, GroupStore store, IActorContext context, ITimerScheduler timers)
{
    private readonly ShardSizes _sizes = new(store, spec.OnDisk);
    private ReplicaReport? _reported;

    /// <param name="placementVersion">As in <see cref="ReplicaReport"/>.</param>
    /// <param name="isLevel">As in <see cref="ReplicaReport"/>.</param>
    /// <param name="standing">As in <see cref="ReplicaReport"/>.</param>
    public void Report(
        ReplicaStatus status, ImmutableArray<CopyProgress> copies, long placementVersion, bool isLevel,
        CopyStanding? standing)
    {
        var changed = _reported is null || _reported.MissesUrgentChange(status, isLevel);
        if (changed)
        {
            spec.Counters.Follow(status);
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
            || _reported.Standing != standing;
        if (changed || (hasMoved && !timers.IsTimerActive(nameof(ReportDue))))
        {
            _reported = new ReplicaReport(spec.Group, status, store.Shards?.HandOffs, copies, sizes)
            {
                PlacementVersion = placementVersion,
                IsLevel = isLevel,
                Standing = standing,
            };
            timers.StartSingleTimer(nameof(ReportDue), ReportDue.Instance, ReplicaReport.Interval);
            context.Parent.Tell(new ReplicaReported(_reported));
        }
    }
}

/// <summary>To a replica: its next report may go.</summary>
internal sealed class ReportDue : IDeadLetterSuppression
{
    public static readonly ReportDue Instance = new();
}
