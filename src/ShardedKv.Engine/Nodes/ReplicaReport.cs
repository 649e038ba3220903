using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>The status that a replica sends to its node whenever it changes.</summary>
/// <param name="HandOffs">The state of the group's shard hand-offs. Null for the meta group.</param>
/// <param name="Copies">The progress of incoming shard copies, if the replica is the leader.</param>
/// <param name="Sizes">The keys and bytes of each shard that it serves, as it last counted them while it was the
/// leader.</param>
internal sealed record ReplicaReport(
    GroupId Group,
    ReplicaStatus Status,
    HandOffView? HandOffs,
    ImmutableArray<CopyProgress> Copies,
    ImmutableSortedDictionary<ShardId, RangeSize> Sizes)
{
    /// <summary>The shortest time between two reports, unless a change is urgent.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The version of the placement to which the replica adjusts its group's membership when it leads. It is 0 if the
    /// replica knows no placement.
    /// </summary>
    public long PlacementVersion { get; init; }

    /// <summary>
    /// True once the replica has caught up with its group since it started (see <see cref="Engine.Replicas.CatchUp"/>).
    /// </summary>
    public bool IsCaughtUp { get; init; }

    /// <summary>
    /// The replication progress of a replica on a read-only node. Null unless the node's settings make it read-only.
    /// </summary>
    public ReadOnlyReplicaProgress? ReadOnlyProgress { get; init; }

    /// <summary>Whether the node must get a new report at once.</summary>
    public bool MissesUrgentChange(ReplicaStatus status, bool isLevel) =>
        Status.Leader != status.Leader || Status.Term != status.Term || Status.Role != status.Role
        || IsCaughtUp != isLevel;

    /// <summary>Whether a move has come to a point that the controller waits for, so that the node must get a new
    /// report at once: all copies have caught up, or the group has finished its hand-offs.</summary>
    public bool MissesStepOfMove(HandOffView? handOffs, ImmutableArray<CopyProgress> copies) =>
        (HandOffs is { IsClear: false } && handOffs is { IsClear: true })
        || (!Copies.All(copy => copy.IsClose) && copies.All(copy => copy.IsClose));

    /// <summary>Whether the node must get a new report once <see cref="Interval"/> has passed.</summary>
    public bool MissesProgress(
        ReplicaStatus status,
        ImmutableArray<CopyProgress> copies,
        ImmutableSortedDictionary<ShardId, RangeSize> sizes,
        long placementVersion) =>
        Status.Applied != status.Applied || !ReferenceEquals(sizes, Sizes) || !Copies.SequenceEqual(copies)
        || PlacementVersion != placementVersion || MissesMemberChange(status);

    // A learner's progress counts too, because it may receive a snapshot while nothing is applied.
    private bool MissesMemberChange(ReplicaStatus status) =>
        Status.MembershipIndex != status.MembershipIndex
        || Status.Membership != status.Membership
        || Status.Commit >= status.MembershipIndex != status.Commit >= status.MembershipIndex
        || (!status.Membership.Learners.IsEmpty && !Status.Followers.SequenceEqual(status.Followers));
}
