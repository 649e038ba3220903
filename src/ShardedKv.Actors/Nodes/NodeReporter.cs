using System.Diagnostics;
using ShardedKv.Actors.Messages;
using ShardedKv.Core.Groups;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Builds a node's own part of the cluster's status. The reported uptime counts from the creation of this object.
/// </summary>
internal sealed class NodeReporter(NodeSpec spec)
{
    private readonly long _startedAt = Stopwatch.GetTimestamp();

    public NodeReport Report(NodeParts node)
    {
        var (self, disks) = (node.Self, node.Replicas.Disks);
        var obstacle = node.Core.NotServingReason;
        return new(spec.Settings.Node.Value, self.HttpAddress, self.Address, ReplicaRows.Of(node.Replicas.Replicas))
        {
            RefusesWrites = !disks.Own.HasRoom,
            RefusesCopies = node.Replicas.DiskCapacity.RefusesCopies,
            IsStopping = disks.Own.IsStopping,
            JournalWriteMilliseconds = (long)disks.Own.WriteTime.TotalMilliseconds,
            IsReady = obstacle is null,
            NotReadyReason = obstacle,
            Incarnation = self.Incarnation.Value,
            FeatureLevel = FeatureLevels.Known,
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
        };
    }
}
