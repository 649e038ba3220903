using System.Collections.Immutable;

namespace ShardedKv.Raft;

/// <summary>Raft §5.3: entries from the leader. Without entries it is a heartbeat, or a question whether Previous is there.</summary>
/// <param name="Previous">The entry before the first one sent.</param>
/// <param name="Entries">Without gap after <paramref name="Previous"/>; may be empty.</param>
/// <param name="Commit">The leader's commit index; it may lie beyond the entries.</param>
/// <param name="ReadRound">The leader's newest read round when this was sent; the answer brings it back (thesis §6.4).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AppendEntries(
    LogPosition Previous, ImmutableArray<Entry> Entries, LogIndex Commit, long ReadRound) : Message
{
    /// <summary>The last index that the receiver knows to agree with the leader once it accepted.</summary>
    public LogIndex Last => new(Previous.Index.Value + Entries.Length);

    /// <summary>This append has no entries, and asks whether those sent before it have arrived. If it overtook them as
    /// a heartbeat may, they would be taken for lost and sent again. Only the sender's transport sees this flag.
    /// </summary>
    public bool ChecksForGap { get; init; }

    public bool Equals(AppendEntries? other) =>
        other is not null && base.Equals(other) && Previous == other.Previous && Commit == other.Commit
        && ReadRound == other.ReadRound && Entries.AsSpan().SequenceEqual(other.Entries.AsSpan());

    public override int GetHashCode() => HashCode.Combine(base.GetHashCode(), Previous, Entries.Length, Commit, ReadRound);
}
