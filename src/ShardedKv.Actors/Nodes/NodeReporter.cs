using System.Diagnostics;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Builds a node's own part of the cluster's status. The reported uptime counts from the creation of this object.
/// </summary>
internal sealed class NodeReporter(NodeSpec spec, RunningFetches fetches)
{
    private const long WeighIntervalMs = 5_000;

    private readonly Transfers _copies = new();
    private readonly HandOverSize _handOver = new();
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private Task<long>? _weighing;
    private long _weighedAt;

    private long Now => spec.Clock.Now.Milliseconds;

    /// <summary>Call on each tick, to measure what a single report could not.</summary>
    public void Tick(NodeParts node)
    {
        var copies = node.Replicas.Replicas.All.Where(replica => replica.Leads)
            .SelectMany(
                replica => replica.Report!.Copies,
                (replica, copy) => new TransferRow(replica.Group.Value, copy.Shard.Value, copy.Bytes))
            .ToHashSet();
        foreach (var copy in copies)
        {
            _copies.Record(copy, Now);
        }

        _copies.Remove(copy => !copies.Contains(copy));
        if (spec.Settings.IsTemporary)
        {
            WeighStores(node);
        }
    }

    public NodeReport Report(NodeParts node)
    {
        var (self, disks) = (node.Self, node.Replicas.Disks);
        var obstacle = node.Core.NotServingReason;
        var (running, fetchRate) = fetches.Report();
        return new(spec.Settings.Node.Value, self.HttpAddress, self.Address, ReplicaRows.Of(node.Replicas.Replicas))
        {
            RefusesWrites = !disks.Own.HasSpace,
            RefusesCopies = node.Replicas.DiskCapacity.RefusesCopies,
            IsStopping = disks.Own.IsStopping,
            JournalWriteMilliseconds = (long)disks.Own.WriteTime.TotalMilliseconds,
            IsReady = obstacle is null,
            NotReadyReason = obstacle,
            Incarnation = self.Incarnation.Value,
            FeatureLevel = node.Core.Cluster.Upgrade.ReportedLevel,
            LevelWait = node.Core.Cluster.LevelWait,
            ReplicasWanted = spec.Settings.GroupsAuto ? spec.Settings.ReplicationFactor : 0,
            PreferredLeaderZone = spec.Settings.PreferredLeaderZone,
            Heard = node.Peers.ReachableAddresses,
            Fault = node.Core.Entry.Histories.StopReason ?? spec.Fence.Current.FaultReason,
            History = node.Core.Entry.Histories.Own?.History.Name(),
            OtherHistory = node.Core.Entry.Histories.Finding,
            Detour = node.Peers.FallbackWarning,
            CertificateWarning = spec.Condition.Certificates.Warning,
            BackupWarning = spec.Condition.BackupWarning,
            BackupNote = spec.Condition.BackupNote,
            JobFindings = (spec.Condition.JobFindings ?? []).Concat(spec.Condition.CollectionFindings)
                .Concat(spec.Condition.CallFindings()).ToList() is [_, ..] findings ? findings : null,
            SecurityWarning = spec.Condition.Ports.Text,
            Load = spec.Meter.Requests.Load(),
            ClientLoad = spec.Clients.Load,
            Vitals = NodeVitals.Measure(_startedAt, disks.Space?.Free, disks.Space?.Total),
            IsReadOnly = node.Self.IsReadOnly,
            ReadOnlyLags = node.Status.Lags.Current,
            BalanceState = node.Cluster.BalanceState,
            BalanceMoves = node.Cluster.BalanceMoves,
            Fetches = running,
            ShardCopies = _copies.Report(Now),
            FetchBytesPerSecond = fetchRate,
            HandOver = spec.Settings.IsTemporary ? new(_handOver.Bytes, spec.Settings.HandOverMax.TotalSeconds) : null,
        };
    }

    /// <summary>Adds up the stores that the node would hand over. That may wait for a disk, so it runs outside the
    /// actor. If a store closes meanwhile and the sum fails, the last one stays.</summary>
    private void WeighStores(NodeParts node)
    {
        if (_weighing is { IsCompletedSuccessfully: true })
        {
            _handOver.Record(_weighing.Result + spec.Settings.Store.Memory!.UnflushedBytes, Now);
        }

        if (_weighing is not { IsCompleted: false } && Now - _weighedAt >= WeighIntervalMs)
        {
            var stores = node.Replicas.Replicas.All.Where(replica => replica.IsStayingVoter)
                .Select(replica => spec.Meter.Group(replica.Group).Store).ToList();
            (_weighing, _weighedAt) = (Task.Run(() => stores.Sum(store => store?.Invoke().FileBytes ?? 0)), Now);
        }
    }
}
