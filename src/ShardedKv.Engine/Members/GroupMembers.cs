using System.Collections.Immutable;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Members;

/// <summary>Computes the membership changes that a group's leader proposes to reach the group's placement.</summary>
/// <remarks>Replica numbers are issued in ascending order, and the changes keep the greatest number among the members
/// from falling. So that number tells a leader when its placement is older than its group's membership. Logging the
/// placement's version in the group was rejected, because it would need a new kind of entry for what the membership
/// already shows.</remarks>
internal static class GroupMembers
{
    /// <summary>Returns the next membership. Call it again whenever one of its arguments changes.</summary>
    /// <remarks>New replicas first become learners. Then one joint-consensus change promotes all of them and removes
    /// all leaving replicas. Adding a voter and then removing one was rejected: a group of three that replaces a dead
    /// replica would have four voters in between, one of them dead, and could not survive another failure.</remarks>
    /// <param name="current">The membership that is in force in the leader's log.</param>
    /// <param name="hasCaughtUp">Whether a learner has caught up with the leader.</param>
    /// <returns>Null if there is nothing to propose now.</returns>
    public static Membership? Next(Placement placement, Membership current, Func<ReplicaId, bool> hasCaughtUp)
    {
        if (current.IsJoint || IsOlder(placement, current))
        {
            return null;
        }

        ImmutableArray<ReplicaId> wanted = [.. placement.Staying.Select(replica => replica.Replica).Order()];

        // Read-only replicas and standbys stay learners. They are added or removed with the next change, which never
        // waits for them to catch up.
        var readOnly = placement.ReadOnly.Select(replica => replica.Replica).ToList();
        if (wanted.Any(replica => !current.HasMember(replica)))
        {
            // A leaving learner stays until its replacement is a learner, or the greatest number among the members
            // could fall.
            var known = current.Learners.Where(learner => placement.Find(learner) is not null);
            return current.WithLearners(known.Union(wanted.Concat(readOnly).Where(id => !current.HasVoter(id))));
        }

        if (wanted.Any(replica => !current.HasVoter(replica) && !hasCaughtUp(replica)))
        {
            // Leaving learners are removed now, since no change waits for them. The incoming replica may be lost, and a
            // leaving learner may occupy the only node that could take another. The newest replica stays, so the
            // greatest number does not fall.
            var needed = current.WithLearners(wanted.Concat(readOnly).Where(id => !current.HasVoter(id)));
            return needed == current ? null : needed;
        }

        var target = Membership.Of(wanted).WithLearners(readOnly);
        return target == current ? null : target;
    }

    /// <summary>Returns the committed membership, which any later leader keeps and on which the controller may rely. A
    /// leader that does not know yet that it was deposed may return an outdated one.</summary>
    /// <returns>Null if the replica does not lead, or if the membership is joint or not known to be
    /// committed.</returns>
    public static Membership? Settled(ReplicaStatus status) =>
        status.Role == ReplicaRole.Leader && !status.Membership.IsJoint && status.Commit >= status.MembershipIndex
            ? status.Membership
            : null;

    /// <summary>Whether an earlier leader has already applied a newer placement. Applying the older one would bring a
    /// removed replica back. A replacement has a greater number and becomes a member before the old replica is removed,
    /// so the greatest member number reveals this.</summary>
    /// <remarks>A dropped replica has no replacement, so a leader with an older placement may add it back. That is
    /// safe, and the leader removes it again when it learns of the newer placement. A last voter saves its placement
    /// first, and so never has an older one. A standby keeps its number when it is promoted, and a voter is placed as
    /// a standby only after it has left the membership.</remarks>
    private static bool IsOlder(Placement placement, Membership current) =>
        current.Members[^1] > placement.Newest || placement.Standbys.Any(standby => current.HasVoter(standby.Replica));
}
