using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Engine.Drivers;

/// <summary>Manages a leader's snapshots. It has one made when Raft needs it for a follower, and releases it when Raft
/// no longer offers it.</summary>
internal sealed class SnapshotOffers(Replica replica, EffectQueue effects)
{
    // An ID is the term followed by a counter of this many bits. It is unique in the group, because a term has only one
    // leader, which never leads that term again after a restart.
    private const int IdsOfTermBits = 24;

    // The snapshots that Raft has accepted and that are not dropped yet, oldest first.
    private readonly List<(SnapshotId Id, LogIndex Index)> made = [];
    private (SnapshotId Id, LogIndex From, LogPosition? Position)? making;
    private long lastSnapshotNumber;

    /// <summary>The index after which the log must be kept, so that a follower can continue from the snapshot. Null if
    /// no snapshot is offered or being made.</summary>
    public LogIndex? HeldFrom
    {
        get
        {
            LogIndex? offered = made.Count > 0 ? made[^1].Index : null;
            return making is { From: var from } && (offered is null || from < offered) ? from : offered;
        }
    }

    /// <summary>Requests a new snapshot, unless one is already being made.</summary>
    public void RequestSnapshot(Term term, LogIndex applied)
    {
        if (making is not null)
        {
            return;
        }

        lastSnapshotNumber++;
        Invariant.Holds(
            lastSnapshotNumber < 1L << IdsOfTermBits && term.Value < 1L << (63 - IdsOfTermBits),
            "a snapshot id fits into 63 bits");
        var id = new SnapshotId((term.Value << IdsOfTermBits) | lastSnapshotNumber);
        making = (id, applied, null);
        effects.Emit(new MakeSnapshot(id));
    }

    public void Made(SnapshotId id, LogPosition position, LogIndex applied)
    {
        Invariant.Holds(
            making is { Position: null } current && current.Id == id, "a created snapshot was requested earlier");
        Invariant.Holds(
            position.Index >= making.Value.From,
            "a snapshot is at least as new as the store was when it was requested");
        making = making.Value with { Position = position };
        Offer(applied);
    }

    public void NotMade(SnapshotId id)
    {
        Invariant.Holds(
            making is { Position: null } current && current.Id == id, "a failed snapshot was requested earlier");
        making = null;
    }

    /// <summary>Passes a finished snapshot to Raft once <paramref name="applied"/> has reached its position. The store,
    /// and so the snapshot, may be ahead of what Raft knows to be applied.</summary>
    public void Offer(LogIndex applied)
    {
        if (making is not { Position: { } position, Id: var id } || position.Index > applied)
        {
            return;
        }

        making = null;
        if (replica.SnapshotMade(id, position.Index))
        {
            made.Add((id, position.Index));
        }
        else
        {
            effects.Emit(new DropSnapshot(id));
        }
    }

    /// <summary>Releases the snapshots that have been replaced or are no longer needed.</summary>
    public void DropUnoffered()
    {
        if (made.Count == 0)
        {
            return;
        }

        var offered = replica.Status.OfferedSnapshot;
        foreach (var (id, _) in made)
        {
            if (id != offered)
            {
                effects.Emit(new DropSnapshot(id));
            }
        }

        made.RemoveAll(snapshot => snapshot.Id != offered);
    }
}
