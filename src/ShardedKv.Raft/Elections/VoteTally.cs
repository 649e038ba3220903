using ShardedKv.Raft.Quorums;

namespace ShardedKv.Raft.Elections;

/// <summary>The votes, or pre-votes, of one candidacy. A voter counts once, however often its answer arrives.</summary>
internal sealed class VoteTally(Membership membership)
{
    private readonly HashSet<ReplicaId> _granted = [];

    /// <summary>The leader has ordered the candidacy, by a transfer.</summary>
    public bool IsOrdered { get; init; }

    /// <summary>When the voters were last asked.</summary>
    public long AskedTick { get; set; }

    public bool Won => JointQuorum.Has(membership, _granted.Contains);

    /// <summary>The shortest <see cref="LeaderSilence"/> among the votes.</summary>
    public long Silence { get; private set; } = long.MaxValue;

    public bool HasVoteOf(ReplicaId voter) => _granted.Contains(voter);

    public void Grant(ReplicaId voter, long silence = 0)
    {
        _granted.Add(voter);
        Silence = Math.Min(Silence, silence);
    }
}
