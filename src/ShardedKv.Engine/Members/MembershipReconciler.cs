using ShardedKv.Core.Configurations;
using ShardedKv.Core.Life;
using ShardedKv.Raft;

namespace ShardedKv.Core.Members;

/// <summary>Brings a group's members, step by step, to those that its placement wants, while the replica here leads (<see cref="GroupMembers"/>).</summary>
/// <remarks>What became of a step is read from the members that are in force, so that one which was lost with its leader is taken again.</remarks>
/// <param name="lagMax">Entries that a replica may lack and still count as caught up. Raft judges more closely, and refuses what comes too early.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MembershipReconciler(int lagMax)
{
    // Between two tries that nothing new has come between: a learner catches up, or an earlier change is not committed yet.
    private const long Pause = 200;

    private Placement? placement;
    private (long Version, LogIndex At, long Time) tried;
    private bool isAsking;

    // Raft has just said so of it, which the next step goes by.
    private ReplicaId? behind;

    /// <summary>The version of the placement that is followed; 0: none is known.</summary>
    public long PlacementVersion => placement?.Version ?? 0;

    /// <param name="newest">Null: the cluster does not know the group, or nothing is known of the cluster.</param>
    public void Follow(Placement? newest) => placement = newest;

    /// <summary>To be asked now and then, and when the placement or the members have changed.</summary>
    /// <returns>The members to propose; <see cref="Answered"/> has to follow. Null: nothing now.</returns>
    public Membership? Next(ReplicaStatus status, MonotonicTime now)
    {
        if (status.Role != ReplicaRole.Leader || placement is null || isAsking)
        {
            return null;
        }

        var isNew = (tried.Version, tried.At) != (placement.Version, status.MembershipIndex);
        if (!isNew && now.Milliseconds - tried.Time < Pause)
        {
            return null;
        }

        var late = behind;
        behind = null;
        if (GroupMembers.Next(placement, status.Membership, replica => replica != late && HasCaughtUp(status, replica)) is not { } target)
        {
            return null;
        }

        tried = (placement.Version, status.MembershipIndex, now.Milliseconds);
        isAsking = true;
        return target;
    }

    /// <summary>What Raft says to the members that were proposed last.</summary>
    public void Answered(MembershipAnswer answer)
    {
        isAsking = false;
        behind = answer is MembershipAnswer.Refused { Why: MembershipResult.NotCaughtUp late } ? late.Replica : null;
    }

    /// <summary>Whether the replica here leads and may hand that over: to one that votes and has caught up, since writes wait until it has, and whose disk does not hang.</summary>
    /// <param name="disks">Whoever asks for it may not know yet that the disk there is full or slow: leadership would come back at once.</param>
    public bool MayHandOver(ReplicaStatus status, ReplicaId to, GroupDisks disks) =>
        status is { Role: ReplicaRole.Leader, TransferTo: null } && to != status.Self && status.Membership.Voters.Contains(to) && HasCaughtUp(status, to)
        && !disks.HoldsUp(to, status.Membership);

    private bool HasCaughtUp(ReplicaStatus status, ReplicaId replica) =>
        status.Followers.Any(follower => follower.Replica == replica && status.LastLog.Index.Value - follower.Match.Value <= lagMax);
}
