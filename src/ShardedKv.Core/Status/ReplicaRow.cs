namespace ShardedKv.Actors.Status;

/// <summary>
/// The status of one replica. The role and the figures are null if its node did not answer in time, or if the replica
/// failed before it had loaded its state.
/// </summary>
/// <param name="Replica">The replica's number in its group.</param>
/// <param name="Node">The name of the replica's node.</param>
/// <param name="Role">
/// <c>leader</c>, <c>follower</c>, <c>candidate</c>, <c>learner</c> (not a voter yet), <c>read-only</c> (never a
/// voter), <c>standby</c> (no voter until there can be three) or <c>stopped</c> (after a failed write to its
/// storage).
/// </param>
/// <param name="Term">The replica's Raft term.</param>
/// <param name="Commit">The replica's commit index.</param>
/// <param name="Applied">The index of the last log entry that the replica has applied.</param>
public sealed record ReplicaRow(long Replica, string Node, string? Role, long? Term, long? Commit, long? Applied)
{
    /// <summary>
    /// True if the replica is being replaced. It is removed once it is no longer a member of the group.
    /// </summary>
    public bool IsLeaving { get; init; }

    /// <summary>
    /// True if the leader reports that the replica does not count towards the group's majority, because it has not
    /// become a voter yet or is no longer one. This is known for an absent replica too.
    /// </summary>
    public bool IsNonVoter { get; init; }

    /// <summary>
    /// For a learner or a read-only replica, the number of log entries by which it trails the leader. It is null if the
    /// group has no leader.
    /// </summary>
    public long? Behind { get; init; }

    /// <summary>
    /// While the replica fetches a snapshot of its group's data, the bytes that it still lacks. It is null at other
    /// times, and if its node's version does not report it.
    /// </summary>
    public long? BytesToFetch { get; init; }

    /// <summary>
    /// How far that fetch is, in words for people, such as <c>1.2 GiB of 3 GiB, about 40 s left</c>. The time is left
    /// out while the fetch has only just begun or has stalled.
    /// </summary>
    public string? Progress { get; init; }
}
