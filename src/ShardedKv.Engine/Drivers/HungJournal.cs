using ShardedKv.Raft;
using ShardedKv.Raft.Transfer;

namespace ShardedKv.Engine.Drivers;

/// <summary>Transfers leadership away from a leader whose write to its own Raft log hangs.</summary>
/// <remarks>
/// The group can commit without that write, but the leader cannot apply entries that are not on its disk, and proposes
/// no more. Heartbeats need no disk, so the followers would never elect another leader.
/// <para>The leader does not simply step down. If the nodes share a slow disk, the group would then lose its leader
/// again and again.</para>
/// </remarks>
/// <param name="ticksMax">The ticks that one write may remain the oldest in flight. A journal that keeps completing
/// writes is slow, and does not count as hung.</param>
internal sealed class HungJournal(Replica replica, int ticksMax)
{
    private PersistToken? oldest;
    private int ticks;
    private bool handedOver;

    /// <summary>Call once per tick.</summary>
    /// <param name="write">The oldest write in flight, or null if there is none.</param>
    public void Tick(PersistToken? write)
    {
        if (write is null || write != oldest)
        {
            (oldest, ticks, handedOver) = (write, 0, false);
            return;
        }

        // Transfer only once per write. If the next leader's disk hangs too, the two would otherwise pass leadership
        // back and forth.
        if (++ticks > ticksMax && !handedOver && Successor(replica.Status) is { } next)
        {
            handedOver = replica.TransferLeadership(next) is TransferResult.Started;
        }
    }

    /// <summary>Picks a successor, but only if a quorum without this replica has the whole log on disk. That quorum can
    /// then elect the successor, and no transfer happens if all nodes share the disk that hangs.</summary>
    private static ReplicaId? Successor(ReplicaStatus status)
    {
        if (status is not { Role: ReplicaRole.Leader, TransferTo: null })
        {
            return null;
        }

        ReplicaId[] whole =
        [
            .. status.Followers.Where(follower => follower.Match == status.LastLog.Index)
                .Select(follower => follower.Replica)
        ];
        return status.Membership.IsQuorum(whole.Contains) ? whole.First(status.Membership.Voters.Contains) : null;
    }
}
