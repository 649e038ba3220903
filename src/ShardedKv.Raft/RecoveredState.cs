using ShardedKv.Raft.Memberships;

namespace ShardedKv.Raft;

/// <summary>The durable state from which a <see cref="Replica"/> starts.</summary>
/// <param name="LogStart">The position just before the first of <paramref name="Entries"/>. It is committed.</param>
/// <param name="Entries">The contiguous entries after <paramref name="LogStart"/>.</param>
/// <param name="Applied">The last index that the store has applied, which is therefore committed. It must be between
/// the log's start and its last entry. Later entries are handed out again.</param>
/// <param name="Membership">The membership in force at <paramref name="LogStart"/>. The entries may contain later
/// changes.</param>
internal sealed record RecoveredState(
    HardState HardState, LogPosition LogStart, IReadOnlyList<Entry> Entries, LogIndex Applied, Membership Membership)
{
    /// <summary>Returns the state of a new replica that has never written anything.</summary>
    public static RecoveredState Fresh(Membership membership) =>
        new(HardState.Fresh, LogPosition.Zero, [], LogIndex.Zero, membership);
}
