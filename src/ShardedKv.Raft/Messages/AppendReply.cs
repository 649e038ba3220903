namespace ShardedKv.Raft.Messages;

/// <summary>
/// The reply to <see cref="AppendEntries"/>, which is either <see cref="AppendAccepted"/> or
/// <see cref="AppendRejected"/>.
/// </summary>
internal abstract record AppendReply : Message
{
    private protected AppendReply(long readRound) => ReadRound = readRound;

    /// <summary>The read round of the message that this answers.</summary>
    public long ReadRound { get; }
}

/// <summary>
/// Tells the leader that the sender's log matches the leader's up to <paramref name="Match"/>, and is durable up to
/// that index.
/// </summary>
internal sealed record AppendAccepted(LogIndex Match, long ReadRound) : AppendReply(ReadRound);

/// <summary>Tells the leader that the sender lacks the entry that precedes the append, or is in a newer term.</summary>
/// <param name="Previous">The previous index of the rejected append. The leader uses it to recognize stale
/// replies.</param>
/// <param name="Conflict">A hint for the leader's next attempt (end of Raft §5.3). It holds the term of the sender's
/// entry at <paramref name="Previous"/> and the sender's first index of that term. If the sender's log is too short, it
/// holds the index after the sender's last entry, with term 0.</param>
internal sealed record AppendRejected(LogIndex Previous, LogPosition Conflict, long ReadRound) : AppendReply(ReadRound);
