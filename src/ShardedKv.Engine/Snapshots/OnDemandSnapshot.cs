using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Snapshots;

/// <summary>Tracks the snapshot that a replica makes on request for another replica that has discarded its store. There
/// is at most one, and a request for a second replaces the first. The class does no I/O.</summary>
internal sealed class OnDemandSnapshot
{
    /// <summary>The snapshot is dropped if no request for it arrives for this long.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    private SnapshotId? current;
    private bool isForReadOnly;

    /// <summary>Whether the ID belongs to such a snapshot. These IDs are negative, while those of the snapshots that
    /// Raft asks for never are.</summary>
    public static bool IsOnDemandId(SnapshotId id) => id.Value < 0;

    /// <summary>Whether the request must be refused. A read-only replica must not displace the snapshot of a regular
    /// replica, so it has to ask elsewhere.</summary>
    public bool Refuses(SnapshotId id, bool isReadOnly) =>
        isReadOnly && !isForReadOnly && current is not null && current != id;

    /// <summary>Handles a request for a snapshot that does not exist here. A request for the manifest of a negative ID
    /// starts making the snapshot, and is told to retry until it is ready.</summary>
    /// <param name="isManifest">False if the request is for chunks, which means that the snapshot existed
    /// earlier.</param>
    /// <param name="isReadOnly">Whether the requesting replica is on a read-only node.</param>
    public AskedStep HandleMissing(SnapshotId id, bool isManifest, bool isReadOnly = false)
    {
        if (!IsOnDemandId(id) || !isManifest || Refuses(id, isReadOnly))
        {
            return new AskedStep(SnapshotStep.Gone.Instance, null, null);
        }

        if (current == id)
        {
            return new AskedStep(SnapshotStep.NotYet.Instance, null, null);
        }

        var before = current;
        (current, isForReadOnly) = (id, isReadOnly);
        return new AskedStep(SnapshotStep.NotYet.Instance, id, before);
    }

    /// <returns>False if another snapshot has been requested meanwhile, so that this one must be dropped.</returns>
    public bool Made(SnapshotId id) => id == current;

    /// <summary>Call when making the snapshot has failed. The next request starts it again.</summary>
    public void NotMade(SnapshotId id)
    {
        if (id == current)
        {
            current = null;
        }
    }

    /// <summary>Call when no request has arrived for <see cref="IdleTimeout"/>.</summary>
    /// <returns>The snapshot to drop, or null if there is none.</returns>
    public SnapshotId? Expire()
    {
        var before = current;
        current = null;
        return before;
    }
}

/// <summary>Says how to react to a request for a snapshot that does not exist.</summary>
/// <param name="Make">The snapshot to start making, if any.</param>
/// <param name="Drop">The snapshot to drop, if any.</param>
internal readonly record struct AskedStep(SnapshotStep Answer, SnapshotId? Make, SnapshotId? Drop);
