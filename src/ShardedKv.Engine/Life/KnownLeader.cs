using ShardedKv.Raft;

namespace ShardedKv.Engine.Life;

/// <summary>Remembers the role, term and leader that were last reported by a <c>LeadershipChanged</c> effect.</summary>
internal sealed class KnownLeader(ReplicaId self, Term term)
{
    private (ReplicaRole Role, Term Term, ReplicaId? Leader) told = (ReplicaRole.Follower, term, null);

    public bool LeadsItself => told.Role == ReplicaRole.Leader;

    public Term Term => told.Term;

    /// <summary>The leader to redirect clients to. Null if no leader is known, or if it is this replica.</summary>
    public ReplicaId? Hint => told.Leader == self ? null : told.Leader;

    /// <summary>Records the role, term and leader of <paramref name="status"/>.</summary>
    /// <returns>True if any of them has changed.</returns>
    public bool Changes(ReplicaStatus status)
    {
        var now = (status.Role, status.Term, status.Leader);
        if (now == told)
        {
            return false;
        }

        told = now;
        return true;
    }
}
