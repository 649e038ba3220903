using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Life;
using ShardedKv.Raft;

namespace ShardedKv.Core.Life;

/// <summary>The disks that a group's replicas write to, as far as one node knows them.</summary>
/// <param name="reports">Of the replicas whose nodes can be heard.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GroupDisks(ImmutableDictionary<ReplicaId, DiskReport> reports)
{
    public static GroupDisks Unknown { get; } = new(ImmutableDictionary<ReplicaId, DiskReport>.Empty);

    /// <param name="nodes">Where the group's replicas are.</param>
    /// <param name="reports">Of the nodes that can be heard.</param>
    internal static GroupDisks Of(ImmutableSortedDictionary<ReplicaId, NodeName> nodes, ImmutableDictionary<NodeName, DiskReport> reports) =>
        new(nodes.Where(replica => reports.ContainsKey(replica.Value)).ToImmutableDictionary(replica => replica.Key, replica => reports[replica.Value]));

    /// <summary>None is full or slow by any other's measure.</summary>
    public bool AreFine { get; } = reports.Values.All(report => !report.IsWorseThan(DiskReport.Fine));

    /// <summary>A disk is full or its node is stopping, so even an idle group may have to change its leader. A slow disk
    /// matters only once the group is written to.</summary>
    internal bool NeedLeadersMoved { get; } = reports.Values.Any(report => !report.HasRoom || report.IsStopping);

    /// <summary>An entry needs a majority's disks, whoever leads; so one that is full keeps nobody from writing while the others are there. One that cannot be heard
    /// helps with no entry: taken for one with room, it would have a full disk written to its last byte, where votes need some.</summary>
    public bool HaveRoom(Membership members) => members.IsQuorum(replica => reports.TryGetValue(replica, out var report) && report.HasRoom);

    /// <summary>A majority has at least so much of its reserve left, or no disk is known to have less.</summary>
    internal bool HaveReserve(Membership members, ReserveLevel level) =>
        reports.Values.All(report => report.Reserve <= level)
        || members.IsQuorum(replica => reports.TryGetValue(replica, out var report) && report.Reserve <= level);

    /// <summary>A majority writes much better than this replica: the group is better led by one of them. Where nodes share a disk, nobody is held up by another.</summary>
    public bool HoldsUp(ReplicaId replica, Membership members) => members.IsQuorum(other => IsBetter(other, replica));

    /// <inheritdoc cref="DiskReport.SuccessorRank"/>
    internal int SuccessorRank(ReplicaId replica) => reports.GetValueOrDefault(replica).SuccessorRank;

    /// <summary>Much better, and there.</summary>
    public bool IsBetter(ReplicaId replica, ReplicaId than) =>
        reports.TryGetValue(replica, out var report) && reports.TryGetValue(than, out var other) && other.IsWorseThan(report);

    /// <summary>One that is not known is not.</summary>
    public bool IsStopping(ReplicaId replica) => reports.TryGetValue(replica, out var report) && report.IsStopping;

    /// <summary>One that is not known is not.</summary>
    public bool IsFull(ReplicaId replica) => reports.TryGetValue(replica, out var report) && !report.HasRoom;
}
