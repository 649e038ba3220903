using Akka.Event;
using ShardedKv.Engine.Drivers;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Actors.Replicas;

/// <summary>Logs a group's membership changes on its leader's node.</summary>
internal sealed class MembershipLog(ReplicaSpec spec, ILoggingAdapter log)
{
    private Membership? _seen;

    /// <summary>Logs any change since the last call. It is called on each tick.</summary>
    public void LogChanges(ReplicaStatus status)
    {
        if (_seen == status.Membership)
        {
            return;
        }

        if (_seen is not null && status.Role == ReplicaRole.Leader)
        {
            foreach (var learner in status.Membership.Learners.Except(_seen.Learners)
                .Where(learner => !_seen.HasVoter(learner)))
            {
                log.Info(
                    "Group {0}: {1} on {2} is catching up", spec.Group, learner, spec.ReplicaLocations.NodeOf(learner));
            }

            if (!status.Membership.IsJoint && !status.Membership.Learners.Except(spec.ReplicaLocations.ReadOnly).Any())
            {
                log.Info("Group {0}: members are {1}", spec.Group, status.Membership);
            }
        }

        _seen = status.Membership;
    }

    public void Answered(MembershipAnswer answer, long placementVersion)
    {
        if (answer is MembershipAnswer.Refused { Why: MembershipResult.Impossible })
        {
            log.Error(
                "Group {0}: cannot change the group's members to match version {1} of its placement",
                spec.Group, placementVersion);
        }
    }
}
