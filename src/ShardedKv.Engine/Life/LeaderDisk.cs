using System.Collections.Immutable;
using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Life;

/// <summary>Has a group led where its leader can write: a replica whose disk holds the group up hands leadership over to a better one, and stands for election last.
/// Leaderships go to better disks only, so they are not passed to and fro.</summary>
/// <remarks>Rejected: to hand over once each time that a disk fills. An election, or whoever spreads leaders, would bring the leadership back.</remarks>
internal sealed class LeaderDisk(Replica replica, ReplicaOptions options)
{
    // On a disk that nodes share, the first that knows it to be full or slow hears within this time that it is so for the others, too: of a full one they tell at once, of a
    // slow one with their next hello.
    private readonly int fullTicks = options.ElectionTicksMax / 2;
    private readonly int slowTicks = 3 * options.ElectionTicksMax;

    // A transfer that does not come about has held up writes for an election timeout. One that did has ended the term.
    private readonly int pauseTicks = 10 * options.ElectionTicksMax;

    private GroupDisks disks = GroupDisks.Unknown;
    private int heldUp;
    private int pause;
    private Term pausedIn;

    /// <summary>As in <see cref="ReplicaLife"/>.</summary>
    public ImmutableArray<ReplicaId> WithoutRoom => !disks.AreFine && replica.Status.Membership is var members && !disks.HaveRoom(members)
        ? [.. members.Members.Where(each => members.HasVoter(each) && disks.IsFull(each))]
        : [];

    /// <summary>Takes over how the disks of the group's replicas are, this one's included.</summary>
    public void Know(GroupDisks known) => disks = known;

    /// <summary>Once a tick.</summary>
    public void Tick()
    {
        pause = Math.Max(0, pause - 1);
        if (disks.AreFine)
        {
            heldUp = 0;
            replica.StandLast(false);
            return;
        }

        var status = replica.Status;
        var holdsUp = disks.HoldsUp(status.Self, status.Membership);
        replica.StandLast(holdsUp);
        heldUp = holdsUp ? heldUp + 1 : 0;

        // A node that stops does not wait to hear of others: those that stop, too, have said so, and nobody would come back.
        var isStopping = disks.IsStopping(status.Self);
        if (heldUp > (isStopping ? 0 : disks.IsFull(status.Self) ? fullTicks : slowTicks) && (pause == 0 || isStopping || status.Term != pausedIn)
            && status is { Role: ReplicaRole.Leader, TransferTo: null } && Successor(status) is { } next)
        {
            pause = replica.TransferLeadership(next) is TransferResult.Started ? pauseTicks : 0;
            pausedIn = status.Term;
        }
    }

    /// <summary>Writes wait until it has the whole log, so it has to be close.</summary>
    private ReplicaId? Successor(ReplicaStatus status) => status.Followers
        .Where(follower => status.Membership.Voters.Contains(follower.Replica) && disks.IsBetter(follower.Replica, status.Self)
            && status.LastLog.Index.Value - follower.Match.Value <= options.AppendEntriesMax)
        .OrderBy(follower => disks.SuccessorRank(follower.Replica))
        .ThenByDescending(follower => follower.Match)
        .Select(follower => (ReplicaId?)follower.Replica)
        .FirstOrDefault();
}
