using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Members;

/// <summary>Changes a group's membership step by step to match its placement, while this replica leads.
/// <see cref="GroupMembers"/> chooses each step.</summary>
/// <remarks>The replica's <c>MemberChanges</c> owns it, and it is not thread-safe. At most one proposal is outstanding:
/// after <see cref="Next"/> has returned one, it returns no other until <see cref="Answered"/> is called. Each step is
/// derived from the membership in force, so a step that was lost with its leader is proposed again.</remarks>
/// <param name="lagMax">How many entries a replica may lack and still count as caught up. Raft checks more strictly,
/// and refuses a change that comes too early.</param>
internal sealed class MembershipReconciler(int lagMax)
{
    // The retry interval in milliseconds while neither the placement nor the membership changes. Meanwhile a learner
    // may catch up, or an earlier change may be committed.
    private const long RetryMilliseconds = 200;

    private Placement? placement;
    private (long Version, LogIndex At, long Time) tried;
    private bool isProposing;

    // The replica that Raft has just refused as not caught up. The next step treats it as behind.
    private ReplicaId? behind;

    /// <summary>The version of the placement that is being applied, or 0 if none is known.</summary>
    public long PlacementVersion => placement?.Version ?? 0;

    /// <summary>Sets the placement to apply.</summary>
    /// <param name="newest">Null if the cluster's state does not have the group, or if no state is known.</param>
    public void Update(Placement? newest) => placement = newest;

    /// <summary>Returns the next membership to propose. Call it periodically, and when the placement or the membership
    /// has changed.</summary>
    /// <returns>Null if there is nothing to propose now. Otherwise the caller must later call
    /// <see cref="Answered"/>.</returns>
    public Membership? Next(ReplicaStatus status, MonotonicTime now)
    {
        if (status.Role != ReplicaRole.Leader || placement is null || isProposing)
        {
            return null;
        }

        var isNew = (tried.Version, tried.At) != (placement.Version, status.MembershipIndex);
        if (!isNew && now.Milliseconds - tried.Time < RetryMilliseconds)
        {
            return null;
        }

        var late = behind;
        behind = null;
        if (GroupMembers.Next(placement, status.Membership, replica => replica != late && HasCaughtUp(status, replica))
            is not { } target)
        {
            return null;
        }

        tried = (placement.Version, status.MembershipIndex, now.Milliseconds);
        isProposing = true;
        return target;
    }

    /// <summary>Records Raft's answer to the last proposal.</summary>
    public void Answered(MembershipAnswer answer)
    {
        isProposing = false;
        behind = answer is MembershipAnswer.Refused { Why: MembershipResult.NotCaughtUp late } ? late.Replica : null;
    }

    /// <summary>Whether this replica leads and may transfer its leadership to the target. The target must be a voter
    /// with a healthy enough disk, and must have caught up, because writes wait until it has.</summary>
    /// <param name="disks">The replicas' disks. The requester may not know yet that the target's disk is full or slow,
    /// in which case the leadership would come straight back.</param>
    public bool MayHandOver(ReplicaStatus status, ReplicaId to, GroupDisks disks) =>
        status is { Role: ReplicaRole.Leader, TransferTo: null } && to != status.Self
        && status.Membership.Voters.Contains(to) && HasCaughtUp(status, to)
        && !disks.HoldsUp(to, status.Membership);

    private bool HasCaughtUp(ReplicaStatus status, ReplicaId replica) =>
        status.Followers.Any(
            follower => follower.Replica == replica && status.LastLog.Index.Value - follower.Match.Value <= lagMax);
}
