using System.Collections.Immutable;
using ShardedKv.Raft;
using ShardedKv.Raft.Transfer;

namespace ShardedKv.Engine.Drivers;

/// <summary>Keeps a group's leadership on a node that can write. A replica whose disk is much worse than a quorum's
/// transfers leadership to a better one, and is the last to start an election.</summary>
/// <remarks>Leadership only moves to better disks, so it is not passed back and forth. The check runs on every tick.
/// One transfer when the disk fills would not be enough, because an election or the balancing of leaders would bring
/// the leadership back.</remarks>
internal sealed class LeaderDisk(Replica replica, ReplicaOptions options)
{
    // The delays before a transfer. If nodes share a disk, the first to notice that it is full or slow hears the same
    // from the others within this time. They report a full disk at once, and a slow one with their next hello.
    private readonly int fullTicks = options.ElectionTicksMax / 2;
    private readonly int slowTicks = 3 * options.ElectionTicksMax;

    // The pause before another attempt in the same term, because a failed transfer blocks writes for an election
    // timeout. A successful transfer ends the term.
    private readonly int pauseTicks = 10 * options.ElectionTicksMax;

    private GroupDisks disks = GroupDisks.Unknown;
    private int ticksWithWorseDisk;
    private int pause;
    private Term pausedIn;

    /// <inheritdoc cref="RaftDriver.WithoutSpace"/>
    public ImmutableArray<ReplicaId> FullVotersBlockingWrites =>
        !disks.AreFine && replica.Status.Membership is var members && !disks.HaveSpace(members)
            ? [.. members.Members.Where(each => members.HasVoter(each) && disks.IsFull(each))]
            : [];

    /// <summary>Sets the state of the disks of the group's replicas, including this one's.</summary>
    public void SetDisks(GroupDisks known) => disks = known;

    /// <summary>Call once per tick.</summary>
    public void Tick()
    {
        pause = Math.Max(0, pause - 1);
        if (disks.AreFine)
        {
            ticksWithWorseDisk = 0;
            replica.StandLast(false);
            return;
        }

        var status = replica.Status;
        var holdsUp = disks.HoldsUp(status.Self, status.Membership);
        replica.StandLast(holdsUp);
        ticksWithWorseDisk = holdsUp ? ticksWithWorseDisk + 1 : 0;

        // A stopping node does not wait for the others' reports. Nodes that are stopping too have already said so, and
        // leadership would not come back to this one.
        var isStopping = disks.IsStopping(status.Self);
        if (ticksWithWorseDisk > (isStopping ? 0 : disks.IsFull(status.Self) ? fullTicks : slowTicks)
            && (pause == 0 || isStopping || status.Term != pausedIn)
            && status is { Role: ReplicaRole.Leader, TransferTo: null } && Successor(status) is { } next)
        {
            pause = replica.TransferLeadership(next) is TransferResult.Started ? pauseTicks : 0;
            pausedIn = status.Term;
        }
    }

    /// <summary>Picks a voter with a better disk that lacks at most one append's worth of entries. It must be that
    /// close because writes are blocked until it has the whole log.</summary>
    private ReplicaId? Successor(ReplicaStatus status) => status.Followers
        .Where(follower => status.Membership.Voters.Contains(follower.Replica)
            && disks.IsBetter(follower.Replica, status.Self)
            && status.LastLog.Index.Value - follower.Match.Value <= options.AppendEntriesMax)
        .OrderBy(follower => disks.SuccessorRank(follower.Replica))
        .ThenByDescending(follower => follower.Match)
        .Select(follower => (ReplicaId?)follower.Replica)
        .FirstOrDefault();
}
