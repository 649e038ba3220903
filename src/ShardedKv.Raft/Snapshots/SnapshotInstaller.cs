using ShardedKv.Raft.Messages;

namespace ShardedKv.Raft.Snapshots;

/// <summary>
/// Handles a follower's side of installing a snapshot (Raft §7). The caller installs one snapshot at a time. Until it
/// reports the outcome, the replica hands out no entries to apply, because the store is about to be replaced.
/// </summary>
internal sealed class SnapshotInstaller(ReplicaState state)
{
    private SnapshotReference? _toHandOut;

    /// <summary>The snapshot that is being installed, or null if there is none.</summary>
    public SnapshotReference? Pending { get; private set; }

    public bool HasReady => _toHandOut is not null;

    /// <summary>
    /// Handles the leader's offer of a snapshot. The caller must have checked that the message is from the leader of
    /// the current term.
    /// </summary>
    public void HandleOffer(InstallSnapshot offer)
    {
        var position = offer.Snapshot.Position;
        if (position.Index <= state.Cursor.Commit)
        {
            state.Outbox.AcceptCommitted(offer.From, state);
            return;
        }

        if (state.Log.Holds(position))
        {
            // The log already has every entry of the snapshot. They are committed, and the leader can continue with
            // appends.
            state.Cursor.CommitTo(position.Index);
            state.Outbox.AcceptCommitted(offer.From, state);
            return;
        }

        // While one snapshot is being installed, further offers are ignored, even those of a different snapshot.
        if (Pending is null)
        {
            Pending = offer.Snapshot;
            _toHandOut = offer.Snapshot;
        }
    }

    public SnapshotReference? TakeToInstall()
    {
        var snapshot = _toHandOut;
        _toHandOut = null;
        return snapshot;
    }

    public void Installed(SnapshotId id)
    {
        var snapshot = TakePending(id);
        var position = snapshot.Position;
        Invariant.Holds(
            position.Index > state.Cursor.HandedOut, "a snapshot is ahead of what was handed out to be applied");
        if (state.Log.Holds(position))
        {
            state.CompactLog(position.Index);
        }
        else
        {
            Invariant.Holds(position.Index > state.Cursor.Commit, "a snapshot agrees with what is committed here");
            Invariant.Holds(state.Role != ReplicaRole.Leader, "a leader's log holds every snapshot");
            state.ResetLog(position, snapshot.Membership);
        }

        state.Cursor.JumpTo(position.Index);
        if (state.Leader is { } leader && leader != state.Self)
        {
            state.Outbox.AcceptCommitted(leader, state);
        }
    }

    public void Failed(SnapshotId id)
    {
        var snapshot = TakePending(id);
        if (state.Leader is { } leader && leader == snapshot.Source)
        {
            state.Outbox.RefuseSnapshot(leader, snapshot.Id, state);
        }
    }

    private SnapshotReference TakePending(SnapshotId id)
    {
        Invariant.Holds(
            Pending is not null && Pending.Id == id && _toHandOut is null,
            "the answer is about the snapshot that is being installed");
        var snapshot = Pending;
        Pending = null;
        return snapshot;
    }
}
