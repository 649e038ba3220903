namespace ShardedKv.Raft;

/// <summary>The answer to <see cref="AppendEntries"/>, <see cref="AppendAccepted"/> or <see cref="AppendRejected"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record AppendReply : Message
{
    private protected AppendReply(long readRound) => ReadRound = readRound;

    /// <summary>The read round of the message that this answers.</summary>
    public long ReadRound { get; }
}

/// <summary>The sender's log equals the leader's up to Match, and that much is durable.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AppendAccepted(LogIndex Match, long ReadRound) : AppendReply(ReadRound);

/// <summary>The sender does not hold Previous, or is in a newer term.</summary>
/// <param name="Previous">The index asked for; tells a late answer from the awaited one.</param>
/// <param name="Conflict">
/// Where to look next: the first index of the term that the sender holds at Previous, with that term; or, with t0, the
/// index after the sender's last entry when its log is shorter (Raft §5.3, end).
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AppendRejected(LogIndex Previous, LogPosition Conflict, long ReadRound) : AppendReply(ReadRound);
