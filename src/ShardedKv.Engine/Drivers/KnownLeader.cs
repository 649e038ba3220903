using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Remembers the role, term and leader that were last reported by a <c>LeadershipChanged</c> effect.</summary>
internal sealed class KnownLeader(ReplicaId self, Term term)
{
    private (ReplicaRole Role, Term Term, ReplicaId? Leader) reported = (ReplicaRole.Follower, term, null);

    public bool IsLeader => reported.Role == ReplicaRole.Leader;

    public Term Term => reported.Term;

    /// <summary>The leader to redirect clients to. Null if no leader is known, or if it is this replica.</summary>
    public ReplicaId? Hint => reported.Leader == self ? null : reported.Leader;

    /// <summary>Records the role, term and leader of <paramref name="status"/>.</summary>
    /// <returns>True if any of them has changed.</returns>
    public bool Update(ReplicaStatus status)
    {
        var now = (status.Role, status.Term, status.Leader);
        if (now == reported)
        {
            return false;
        }

        reported = now;
        return true;
    }
}
