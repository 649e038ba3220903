using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Drivers;

/// <summary>Compares the disks of a group's replicas, as far as one node knows their state.</summary>
/// <param name="reports">The reports of the replicas whose nodes are reachable.</param>
internal sealed class GroupDisks(ImmutableDictionary<ReplicaId, DiskReport> reports)
{
    public static GroupDisks Unknown { get; } = new(ImmutableDictionary<ReplicaId, DiskReport>.Empty);

    /// <param name="nodes">The node of each of the group's replicas.</param>
    /// <param name="reports">The reports of the reachable nodes.</param>
    internal static GroupDisks Of(
        ImmutableSortedDictionary<ReplicaId, NodeName> nodes, ImmutableDictionary<NodeName, DiskReport> reports) =>
        new(nodes.Where(replica => reports.ContainsKey(replica.Value))
            .ToImmutableDictionary(replica => replica.Key, replica => reports[replica.Value]));

    /// <summary>Whether no known disk is full or slow, and no known node is stopping.</summary>
    public bool AreFine { get; } = reports.Values.All(report => !report.IsWorseThan(DiskReport.Fine));

    /// <summary>Whether a disk is full or a node is stopping, so that even an idle group may have to change its leader.
    /// A slow disk matters only once the group is written to.</summary>
    internal bool NeedLeadersMoved { get; } = reports.Values.Any(report => !report.HasSpace || report.IsStopping);

    /// <summary>Whether a quorum of the voters is known to have free disk space.</summary>
    /// <remarks>An entry needs the disks of a majority, whichever replica leads, so one full disk does not block writes
    /// while the others are reachable. An unreachable replica does not count, because it helps to commit nothing.
    /// Counting it would let a full disk be written to its last byte, and leave no space for votes.</remarks>
    public bool HaveSpace(Membership members) =>
        members.IsQuorum(replica => reports.TryGetValue(replica, out var report) && report.HasSpace);

    /// <summary>Whether a quorum has at least this much of its reserve left, or no disk is known to have
    /// less.</summary>
    internal bool HaveReserve(Membership members, ReserveLevel level) =>
        reports.Values.All(report => report.Reserve <= level)
        || members.IsQuorum(replica => reports.TryGetValue(replica, out var report) && report.Reserve <= level);

    /// <summary>Whether a quorum has much better disks than this replica, so that one of them should lead instead. This
    /// is never the case among nodes that share a disk.</summary>
    public bool HoldsUp(ReplicaId replica, Membership members) => members.IsQuorum(other => IsBetter(other, replica));

    /// <inheritdoc cref="DiskReport.SuccessorRank"/>
    internal int SuccessorRank(ReplicaId replica) => reports.GetValueOrDefault(replica).SuccessorRank;

    /// <summary>Whether both replicas have reported, and the disk of <paramref name="replica"/> is much better than
    /// that of <paramref name="than"/>.</summary>
    public bool IsBetter(ReplicaId replica, ReplicaId than) =>
        reports.TryGetValue(replica, out var report) && reports.TryGetValue(than, out var other)
        && other.IsWorseThan(report);

    /// <summary>Whether the replica's node is about to stop. False if there is no report from it.</summary>
    public bool IsStopping(ReplicaId replica) => reports.TryGetValue(replica, out var report) && report.IsStopping;

    /// <summary>Whether the replica's disk is full. False if there is no report from its node.</summary>
    public bool IsFull(ReplicaId replica) => reports.TryGetValue(replica, out var report) && !report.HasSpace;
}
