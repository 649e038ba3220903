using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Drivers;

/// <summary>Take a snapshot of the store as it is now or slightly later, which other replicas can fetch under this ID
/// while the store keeps changing. Then call <see cref="RaftDriver.SnapshotMade"/> or
/// <see cref="RaftDriver.SnapshotNotMade"/>. Only one snapshot is made at a time.</summary>
/// <param name="Id">An ID that is unique in the group, even across restarts.</param>
internal sealed record MakeSnapshot(SnapshotId Id) : DriverEffect;

/// <summary>Release this snapshot, which the replica no longer offers to any follower. A fetch that is in progress then
/// fails.</summary>
internal sealed record DropSnapshot(SnapshotId Id) : DriverEffect;

/// <summary>Fetch the snapshot from its source, verify it, and stage it durably next to the store, which stays in use.
/// Then call <see cref="RaftDriver.SnapshotStaged"/>. On any failure, including a source that is gone or has dropped
/// the snapshot, call <see cref="RaftDriver.SnapshotFailed"/>. Only one snapshot is fetched at a time.</summary>
internal sealed record FetchSnapshot(SnapshotReference Snapshot) : DriverEffect;

/// <summary>Replace the store with the staged snapshot, durably and atomically: a crash must leave either the old store
/// or the new one, each with its position and membership.</summary>
/// <remarks>Afterwards call <see cref="RaftDriver.StoreSwapped"/>, or <see cref="RaftDriver.SnapshotFailed"/> if the
/// store is unchanged, or else <see cref="RaftDriver.StoreFailed"/>. All entries that were handed out have been
/// applied, and no more are handed out until that call.</remarks>
internal sealed record SwapStore(SnapshotReference Snapshot) : DriverEffect;
