using System.Collections.Immutable;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Raft;

/// <summary>An immutable view of a replica's state at one moment.</summary>
/// <param name="Leader">The leader of the current term, which may be this replica, or null if it is unknown.</param>
/// <param name="Commit">The last index known to be committed. It may be greater than
/// <paramref name="Persisted"/>.</param>
/// <param name="Applied">The last index reported to <see cref="Replica.Applied"/>, or that of an installed
/// snapshot.</param>
/// <param name="Persisted">The last index that is durable on this replica.</param>
/// <param name="Followers">The other members in ascending order. It is empty unless this replica leads.</param>
internal sealed record ReplicaStatus(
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
    /// <summary>
    /// The index of the entry that introduced <see cref="Membership"/>. It is at or before the log's start if that
    /// entry is not in the log. The membership is committed once <see cref="Commit"/> reaches this index.
    /// </summary>
    public LogIndex MembershipIndex { get; init; }

    /// <summary>
    /// The target of the leadership transfer in progress, or null if this replica is not transferring leadership.
    /// </summary>
    public ReplicaId? TransferTo { get; init; }

    /// <summary>
    /// The snapshot that this leader offers to its followers, or null if there is none. The caller may delete every
    /// other snapshot that it has created.
    /// </summary>
    public SnapshotId? OfferedSnapshot { get; init; }

    /// <summary>
    /// The length of a period before this leader's election in which no earlier leader started a read that it could
    /// confirm. It is a lower bound, and is 0 if this replica does not lead or a voter did not report its silence
    /// (<see cref="Replica.ReportSilenceInVotes"/>).
    /// </summary>
    public long LeaderGapMilliseconds { get; init; }

    /// <param name="last">The previous status, which is returned again if nothing has changed.</param>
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
            LeaderGapMilliseconds = state.Leadership?.LeaderGapMilliseconds ?? 0,
        };
    }
}
