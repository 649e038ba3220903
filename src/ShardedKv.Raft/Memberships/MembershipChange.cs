namespace ShardedKv.Raft.Memberships;

/// <summary>Computes the steps from one membership to another (Raft §6; thesis §4.3).</summary>
/// <remarks>
/// Every change of voters goes through a joint configuration, even if only one voter changes, so only one protocol has
/// to be proved correct.
/// </remarks>
internal static class MembershipChange
{
    /// <summary>
    /// Returns the first step, which is a joint configuration if the voters change. If only learners change, no quorum
    /// is affected, and the target itself is the only step.
    /// </summary>
    public static Membership EnterJoint(Membership current, Membership target)
    {
        Invariant.Holds(
            !current.IsJoint && !target.IsJoint, "a change begins and ends outside of a joint configuration");
        return current.Voters.AsSpan().SequenceEqual(target.Voters.AsSpan())
            ? target
            : new Membership(target.Voters, current.Voters, target.Learners);
    }

    /// <summary>Returns the second step, which the leader appends once the joint configuration is committed.</summary>
    public static Membership LeaveJoint(Membership joint)
    {
        Invariant.Holds(joint.IsJoint, "only a joint configuration is left");
        return new Membership(joint.Voters, [], joint.Learners);
    }

    /// <returns>The first new voter of the target that is not yet a caught-up learner, or null if all are
    /// ready.</returns>
    public static ReplicaId? FirstVoterNotReady(Membership current, Membership target, Func<ReplicaId, bool> caughtUp)
    {
        foreach (var voter in target.Voters)
        {
            if (!current.HasVoter(voter) && !(current.Learners.Contains(voter) && caughtUp(voter)))
            {
                return voter;
            }
        }

        return null;
    }
}
