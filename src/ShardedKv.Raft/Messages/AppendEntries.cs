using System.Collections.Immutable;

namespace ShardedKv.Raft.Messages;

/// <summary>
/// Carries entries from the leader to a follower (Raft §5.3). Without entries it is a heartbeat, or a check whether the
/// follower holds <paramref name="Previous"/>.
/// </summary>
/// <param name="Previous">The position of the entry before the first one sent.</param>
/// <param name="Entries">The entries that directly follow <paramref name="Previous"/>. There may be none.</param>
/// <param name="Commit">The leader's commit index, which may be beyond these entries.</param>
/// <param name="ReadRound">The leader's newest read round at the time of sending. The reply echoes it (thesis
/// §6.4).</param>
internal sealed record AppendEntries(
    LogPosition Previous, ImmutableArray<Entry> Entries, LogIndex Commit, long ReadRound) : Message
{
    /// <summary>
    /// The last index that the receiver knows to match the leader's log once it has accepted this message.
    /// </summary>
    public LogIndex Last => new(Previous.Index.Value + Entries.Length);

    /// <summary>
    /// Whether this is an empty append that checks if the earlier appends have arrived. Unlike a heartbeat, it must not
    /// overtake them, or the leader would consider them lost and send them again. The flag is not encoded, so only the
    /// sender's transport sees it.
    /// </summary>
    public bool ChecksForGap { get; init; }

    public bool Equals(AppendEntries? other) =>
        other is not null && base.Equals(other) && Previous == other.Previous && Commit == other.Commit
        && ReadRound == other.ReadRound && Entries.AsSpan().SequenceEqual(other.Entries.AsSpan());

    public override int GetHashCode() =>
        HashCode.Combine(base.GetHashCode(), Previous, Entries.Length, Commit, ReadRound);
}
