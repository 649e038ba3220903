using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Drivers;

/// <summary>Installs a snapshot on a follower. The snapshot is fetched and staged, and then replaces the store once no
/// entry is being applied.</summary>
/// <remarks>The log's new start is journalled after the swap. A crash between the two leaves a store that is ahead of
/// its journal, and recovery resets the log to it before the replica votes or answers. The opposite order could leave a
/// log that starts after the store's position.</remarks>
internal sealed class SnapshotInstall(Replica replica, EffectQueue effects)
{
    private SnapshotReference? snapshot;
    private Phase phase;

    private enum Phase
    {
        None,
        Fetching,
        Staged,
        Swapping,
    }

    public void Begin(SnapshotReference reference)
    {
        Invariant.Holds(phase == Phase.None, "one snapshot is installed at a time");
        snapshot = reference;
        phase = Phase.Fetching;
        effects.Emit(new FetchSnapshot(reference));
    }

    public void Staged(SnapshotId id, StoreProgress store)
    {
        Invariant.Holds(
            phase == Phase.Fetching && snapshot!.Id == id, "only a snapshot that is being fetched is staged");
        phase = Phase.Staged;
        Swap(store);
    }

    /// <summary>Starts the swap if the snapshot is staged, and all entries that were handed out have been applied to
    /// the old store. Raft hands out no further entries during an installation.</summary>
    public void Swap(StoreProgress store)
    {
        if (phase == Phase.Staged && store.Applied == store.HandedOut)
        {
            phase = Phase.Swapping;
            effects.Emit(new SwapStore(snapshot!));
        }
    }

    public void Failed(SnapshotId id)
    {
        Invariant.Holds(
            phase is Phase.Fetching or Phase.Swapping && snapshot!.Id == id,
            "only a snapshot that is being fetched or installed can fail");
        phase = Phase.None;
        snapshot = null;
        replica.SnapshotFailed(id);
    }

    /// <returns>The snapshot that has become the store.</returns>
    public SnapshotReference Swapped(SnapshotId id)
    {
        Invariant.Holds(phase == Phase.Swapping && snapshot!.Id == id, "a store is swapped only on request");
        var installed = snapshot;
        phase = Phase.None;
        snapshot = null;
        replica.SnapshotInstalled(id);
        return installed;
    }
}
