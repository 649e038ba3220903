using ShardedKv.Raft.Elections;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Raft.Messages;

/// <summary>
/// The base type of all messages between the replicas of one group. Only this assembly defines subtypes. Any message
/// may be lost, duplicated or reordered.
/// </summary>
internal abstract record Message
{
    private protected Message()
    {
    }

    public required ReplicaId From { get; init; }

    public required ReplicaId To { get; init; }

    /// <summary>The sender's term when it created the message.</summary>
    public required Term Term { get; init; }
}

/// <summary>
/// Asks whether the receiver would vote for the sender in the next term (thesis §9.6). Granting it does not use up the
/// receiver's vote.
/// </summary>
/// <param name="LastLog">The sender's last entry.</param>
internal sealed record RequestPreVote(LogPosition LastLog) : Message;

/// <summary>The reply to <see cref="RequestPreVote"/>. Granting a pre-vote promises nothing.</summary>
internal sealed record PreVoteReply(bool Granted) : Message;

/// <summary>A candidate's request for a vote (Raft §5.2).</summary>
/// <param name="LastLog">The candidate's last entry, by which the voter checks that the candidate is up to date
/// (§5.4.1).</param>
internal sealed record RequestVote(LogPosition LastLog) : Message
{
    /// <summary>
    /// Whether the leader told the candidate to campaign. If so, the receiver may vote even though it has recently
    /// heard from that leader (end of thesis §4.2.3).
    /// </summary>
    public bool Transfer { get; init; }
}

/// <summary>The reply to <see cref="RequestVote"/>. A refusal with a newer term ends the campaign.</summary>
internal sealed record VoteReply(bool Granted) : Message
{
    /// <summary>
    /// The voter's <see cref="LeaderSilence"/>. It is 0 if the vote is refused or the voter does not report its
    /// silence.
    /// </summary>
    internal long SilenceMilliseconds { get; init; }
}

/// <summary>
/// The leader's order to the receiver to campaign at once, which transfers leadership (thesis §3.10).
/// </summary>
internal sealed record TimeoutNow : Message;

/// <summary>
/// Tells a follower to install a snapshot (Raft §7). The message holds only a reference, and the receiver's host
/// fetches the data from the sender's host.
/// </summary>
/// <param name="Snapshot">The snapshot, whose source is always the sender.</param>
internal sealed record InstallSnapshot(SnapshotReference Snapshot) : Message;

/// <summary>
/// Tells the leader that the sender could not install the snapshot. Success is reported with
/// <see cref="AppendAccepted"/>.
/// </summary>
internal sealed record SnapshotRefused(SnapshotId Id) : Message;

/// <summary>
/// Asks the leader for the index at which the sender can serve its pending reads linearizably (end of thesis §6.4).
/// </summary>
/// <param name="Request">A number that the reply echoes. The sender must not reuse it after a restart.</param>
internal sealed record RequestReadIndex(long Request) : Message;

/// <summary>
/// The reply to <see cref="RequestReadIndex"/>. The leader sends it once a quorum has confirmed its leadership at a
/// time after the reads began.
/// </summary>
internal sealed record ReadIndexReply(long Request, LogIndex Index) : Message;

/// <summary>
/// Asks a follower to sleep. A sleeping group sends no heartbeats and holds no elections until something wakes it.
/// </summary>
/// <param name="Last">The last position of the leader's log, all of which is committed.</param>
/// <param name="Attempt">A number that the reply echoes.</param>
internal sealed record Quiesce(LogPosition Last, long Attempt) : Message;

/// <summary>
/// Tells the leader that the sender has its whole log and is now asleep. A follower that cannot sleep replies as it
/// would to a heartbeat.
/// </summary>
internal sealed record QuiesceAgreed(long Attempt) : Message;
