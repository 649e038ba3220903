using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Quorums;

namespace ShardedKv.Raft.Elections;

/// <summary>
/// Counts the votes, or the pre-votes, of one campaign. Each voter counts once, even if its reply is duplicated.
/// </summary>
internal sealed class VoteTally(Membership membership)
{
    private readonly HashSet<ReplicaId> _granted = [];

    /// <summary>Whether the leader ordered this campaign, as part of a leadership transfer.</summary>
    public bool IsTransfer { get; init; }

    /// <summary>The tick at which the voters were last asked.</summary>
    public long AskedTick { get; set; }

    public bool Won => JointQuorum.Has(membership, _granted.Contains);

    /// <summary>The shortest <see cref="LeaderSilence"/> among the granted votes, in milliseconds.</summary>
    public long ShortestSilenceMilliseconds { get; private set; } = long.MaxValue;

    public bool HasVoteOf(ReplicaId voter) => _granted.Contains(voter);

    public void Grant(ReplicaId voter, long silence = 0)
    {
        _granted.Add(voter);
        ShortestSilenceMilliseconds = Math.Min(ShortestSilenceMilliseconds, silence);
    }
}
