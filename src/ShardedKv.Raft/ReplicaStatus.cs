using System.Collections.Immutable;

namespace ShardedKv.Raft;

/// <summary>A replica as it stands; a copy.</summary>
/// <param name="Leader">Of the current term; null when not known. The replica itself when it leads.</param>
/// <param name="Commit">Known to be committed; may lie beyond what is durable here.</param>
/// <param name="Applied">As last told by <see cref="Replica.Applied"/>.</param>
/// <param name="Persisted">The last index durable here.</param>
/// <param name="Followers">The other members, ascending; empty unless this replica leads.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReplicaStatus(
    ReplicaId Self,
    ReplicaRole Role,
    Term Term,
    ReplicaId? Leader,
    LogIndex Commit,
    LogIndex Applied,
    LogIndex Persisted,
    LogPosition LastLog,
    LogPosition LogStart,
    Membership Membership,
    ImmutableArray<FollowerStatus> Followers)
{
    /// <summary>The entry that brought <see cref="Membership"/>; at or below the log's start when none in the log did. Committed once <see cref="Commit"/> is there.</summary>
    public LogIndex MembershipIndex { get; init; }

    /// <summary>Leadership is being handed to it; null when not, and when this replica does not lead.</summary>
    public ReplicaId? TransferTo { get; init; }

    /// <summary>The snapshot that this leader points followers to; null: none, and every other that was made may be deleted.</summary>
    public SnapshotId? OfferedSnapshot { get; init; }

    /// <summary>For at least this long before this leader's election, no earlier leader began a read that it could
    /// confirm. It is 0 if this replica does not lead, or a voter has not said
    /// (<see cref="Replica.ReportSilenceInVotes"/>).</summary>
    public long LeaderGapMilliseconds { get; init; }

    /// <param name="last">Is returned if it still says the same.</param>
    internal static ReplicaStatus Of(ReplicaState state, ReplicaStatus? last)
    {
        var followers = state.Leadership?.Followers.Status ?? [];
        var (transferTo, offered) = (state.Leadership?.Transfer?.Target, state.Leadership?.Offer.Current?.Id);
        var isSame = last is not null && last.Commit == state.Cursor.Commit && last.Applied == state.Cursor.Applied
            && last.Persisted == state.Disk.Persisted && last.LastLog == state.Log.Last && last.Followers == followers
            && last.Role == state.Role && last.Term == state.Term && last.Leader == state.Leader
            && last.LogStart == state.Log.Start && ReferenceEquals(last.Membership, state.Members.Current)
            && last.MembershipIndex == state.Members.CurrentIndex
            && last.TransferTo == transferTo && last.OfferedSnapshot == offered;
        return isSame ? last! : new(
            state.Self, state.Role, state.Term, state.Leader, state.Cursor.Commit, state.Cursor.Applied,
            state.Disk.Persisted, state.Log.Last, state.Log.Start, state.Members.Current, followers)
        {
            MembershipIndex = state.Members.CurrentIndex,
            TransferTo = transferTo,
            OfferedSnapshot = offered,
            LeaderGapMilliseconds = state.Leadership?.Gap ?? 0,
        };
    }
}
