using ShardedKv.Raft;

namespace ShardedKv.Engine.Life;

/// <summary>Has a leader whose own journal hangs hand over. Its group commits without it, but it applies nothing that its journal lacks and proposes nothing
/// more; and since heartbeats need no disk, nobody elects another.</summary>
/// <remarks>Rejected: to step down. Where nodes share a slow disk the group would lose its leader again and again.</remarks>
/// <param name="ticksMax">So long the journal may take for one write. While it completes others it is slow, and does not hang.</param>
internal sealed class HungJournal(Replica replica, int ticksMax)
{
    private PersistToken? oldest;
    private int ticks;
    private bool handedOver;

    /// <summary>Once a tick.</summary>
    /// <param name="write">The oldest that is out; null: none is.</param>
    public void Tick(PersistToken? write)
    {
        if (write is null || write != oldest)
        {
            (oldest, ticks, handedOver) = (write, 0, false);
            return;
        }

        // Once a write: where the next leader's disk hangs as well, they would pass it to and fro.
        if (++ticks > ticksMax && !handedOver && Successor(replica.Status) is { } next)
        {
            handedOver = replica.TransferLeadership(next) is TransferResult.Started;
        }
    }

    /// <summary>Only while a majority without this replica has the whole log, durably. So it can elect another, and where all nodes share the disk that hangs,
    /// nobody hands over.</summary>
    private static ReplicaId? Successor(ReplicaStatus status)
    {
        if (status is not { Role: ReplicaRole.Leader, TransferTo: null })
        {
            return null;
        }

        ReplicaId[] whole = [.. status.Followers.Where(follower => follower.Match == status.LastLog.Index).Select(follower => follower.Replica)];
        return status.Membership.IsQuorum(whole.Contains) ? whole.First(status.Membership.Voters.Contains) : null;
    }
}
