using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Replication;

namespace ShardedKv.Raft.Leading;

/// <summary>
/// Carries out membership changes on the leader. It decides when a change may start, and takes the next step when a
/// membership entry commits (Raft §6; thesis §4).
/// </summary>
internal sealed class MemberChanges(ReplicaState state, Leadership leadership)
{
    public MembershipResult Propose(Membership target)
    {
        var current = state.Members.Current;
        if (leadership.Transfer is not null)
        {
            return new MembershipResult.Busy(MembershipWait.Transfer);
        }

        if (!state.HasCommittedInTerm)
        {
            return new MembershipResult.Busy(MembershipWait.OwnTermCommit);
        }

        if (current.IsJoint || state.Members.CurrentIndex > state.Cursor.Commit)
        {
            return new MembershipResult.Busy(MembershipWait.ChangeUnderWay);
        }

        if (target.IsJoint || target.Voters.IsEmpty || target == current)
        {
            return MembershipResult.Impossible.Instance;
        }

        return MembershipChange.FirstVoterNotReady(current, target, HasCaughtUp) is { } behind
            ? new MembershipResult.NotCaughtUp(behind)
            : new MembershipResult.Accepted(Append(MembershipChange.EnterJoint(current, target)));
    }

    /// <summary>
    /// Call when the commit index has advanced. If a joint configuration is now committed, the leader appends the final
    /// one. If the committed membership no longer has the leader as a voter, the leader steps down.
    /// </summary>
    public void Committed()
    {
        var current = state.Members.Current;
        if (state.Members.CurrentIndex > state.Cursor.Commit)
        {
            return;
        }

        if (current.IsJoint)
        {
            Append(MembershipChange.LeaveJoint(current));
        }
        else if (!current.HasVoter(state.Self))
        {
            leadership.Sender.TellSuccessor();
            state.BecomeFollower(leader: null);
        }
    }

    private LogPosition Append(Membership membership) =>
        leadership.Append(EntryKind.Membership, MembershipCodec.Encode(membership));

    /// <summary>
    /// Whether the replica lags by at most one append, so that a quorum that needs it will not stall the group.
    /// </summary>
    /// <remarks>It must also have answered lately, and since the last change of the members. A standby stays in the
    /// state Replicate however long it is silent, and in an idle group a dead one lacks no entries. So one that died
    /// just before its successor joined would otherwise get a vote together with that successor.</remarks>
    private bool HasCaughtUp(ReplicaId replica) =>
        leadership.Followers.Find(replica) is { State: ProgressState.Replicate } follower
        && state.Ticks - follower.HeardTick < state.Options.ElectionTicksMax
        && follower.Match >= state.Members.CurrentIndex
        && state.Log.LastIndex.Value - follower.Match.Value <= state.Options.AppendEntriesMax;
}
