namespace ShardedKv.Raft.Memberships;

/// <summary>
/// The result of <see cref="Replica.ProposeMembership"/>. Only <see cref="Accepted"/> means that the membership has
/// changed.
/// </summary>
internal abstract record MembershipResult
{
    private MembershipResult()
    {
    }

    /// <summary>
    /// The change is in the leader's log and already in force. If voters change, the entry is the joint configuration,
    /// and the leader appends the final one by itself.
    /// </summary>
    public sealed record Accepted(LogPosition Position) : MembershipResult;

    /// <summary>This replica is not the leader.</summary>
    /// <param name="Hint">The leader of the current term, or null if it is unknown.</param>
    public sealed record NotLeader(ReplicaId? Hint) : MembershipResult;

    /// <summary>The change cannot start yet. The caller may retry later.</summary>
    public sealed record Busy(MembershipWait Reason) : MembershipResult
    {
        public override string ToString() => $"Busy {Reason}";
    }

    /// <summary>
    /// The named replica would become a voter, but it is not a learner or has not caught up. Add it as a learner first,
    /// or wait.
    /// </summary>
    public sealed record NotCaughtUp(ReplicaId Replica) : MembershipResult;

    /// <summary>
    /// The target is a joint configuration, has no voters, or equals the current membership. Retrying does not help.
    /// </summary>
    public sealed record Impossible : MembershipResult
    {
        internal static Impossible Instance { get; } = new();
    }
}
