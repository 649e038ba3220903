using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Core.Members;

/// <summary>What a group's leader proposes, so that its members become those that the placement wants.</summary>
/// <remarks>Replica numbers are issued in order, so the greatest among the members never falls, and a leader can tell by it alone that the placement it knows
/// is older than its group. Rejected: the placement's version in the group's log, a new kind of entry for what the members say already.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class GroupMembers
{
    /// <summary>Asked again whenever one of the three has changed. First who comes learns; then, in one joint change, all who came vote and all who leave are
    /// out. So a group of three that replaces a dead one never depends on a majority of four.</summary>
    /// <remarks>Rejected: adding a voter and then removing one. A group of three would have four voters on the way, one of them dead, and bear no further
    /// loss.</remarks>
    /// <param name="current">Of the leader's log, in force.</param>
    /// <param name="hasCaughtUp">Of learners.</param>
    /// <returns>Null: nothing to propose now.</returns>
    public static Membership? Next(Placement placement, Membership current, Func<ReplicaId, bool> hasCaughtUp)
    {
        if (current.IsJoint || IsOlder(placement, current))
        {
            return null;
        }

        ImmutableArray<ReplicaId> wanted = [.. placement.Staying.Select(replica => replica.Replica).Order()];

        // Read-only replicas and standbys only learn. They come and go with the next change, and none waits for them.
        var readOnly = placement.ReadOnly.Select(replica => replica.Replica).ToList();
        if (wanted.Any(replica => !current.HasMember(replica)))
        {
            // A learner that is leaving learns on until who comes instead is one: without it the greatest number among the members could fall.
            var known = current.Learners.Where(learner => placement.Find(learner) is not null);
            return current.WithLearners(known.Union(wanted.Concat(readOnly).Where(id => !current.HasVoter(id))));
        }

        if (wanted.Any(replica => !current.HasVoter(replica) && !hasCaughtUp(replica)))
        {
            // The replica that comes may be lost, and a learner that leaves may stand on the only node that is left for another one: nobody waits for it, so it goes now. Who came last
            // stays, so the greatest number does not fall.
            var needed = current.WithLearners(wanted.Concat(readOnly).Where(id => !current.HasVoter(id)));
            return needed == current ? null : needed;
        }

        var target = Membership.Of(wanted).WithLearners(readOnly);
        return target == current ? null : target;
    }

    /// <summary>The members that the group goes on with, whoever leads it next; what a controller may rest on. A leader that was deposed and has not heard of it may tell old ones.</summary>
    /// <returns>Null: the replica does not lead, or a change is half-way or not known to be committed.</returns>
    public static Membership? Settled(ReplicaStatus status) =>
        status.Role == ReplicaRole.Leader && !status.Membership.IsJoint && status.Commit >= status.MembershipIndex ? status.Membership : null;

    /// <summary>The group follows a newer placement already, under another leader: a replica leaves a placement only as one with a greater number comes, and who
    /// comes is a member before anybody is out. By the older one, who was removed would come back.</summary>
    /// <remarks>A replica that is dropped has no successor, so a leader with an older placement may take it back. That
    /// is safe, and the leader lets it go again when it learns of the newer placement. A last voter saves its
    /// placement first, and so never has an older one. A standby keeps its number when it is promoted, but no voter
    /// ever becomes a standby.</remarks>
    private static bool IsOlder(Placement placement, Membership current) =>
        current.Members[^1] > placement.Newest || placement.Standbys.Any(standby => current.HasVoter(standby.Replica));
}
