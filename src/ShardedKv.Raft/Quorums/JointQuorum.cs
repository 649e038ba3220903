using ShardedKv.Raft.Memberships;

namespace ShardedKv.Raft.Quorums;

/// <summary>
/// Computes quorums for a membership. A quorum is a majority of the voters and, in a joint configuration, also a
/// majority of the outgoing voters (Raft §6).
/// </summary>
internal static class JointQuorum
{
    public static bool Has(Membership membership, Func<ReplicaId, bool> agrees)
    {
        ReadOnlySpan<ReplicaId> voters = membership.Voters.AsSpan(), outgoing = membership.Outgoing.AsSpan();
        return HasMajority(voters, agrees) && (outgoing.IsEmpty || HasMajority(outgoing, agrees));
    }

    /// <summary>
    /// Takes one value per voter, and sorts both spans in place. <paramref name="outgoing"/> is empty unless the
    /// configuration is joint.
    /// </summary>
    /// <returns>The greatest value that a quorum has reached.</returns>
    public static long Reached(Span<long> voters, Span<long> outgoing)
    {
        var reached = Quorum.Reached(voters);
        return outgoing.IsEmpty ? reached : Math.Min(reached, Quorum.Reached(outgoing));
    }

    private static bool HasMajority(ReadOnlySpan<ReplicaId> voters, Func<ReplicaId, bool> agrees)
    {
        var count = 0;
        foreach (var voter in voters)
        {
            count += agrees(voter) ? 1 : 0;
        }

        return count >= Quorum.MajorityOf(voters.Length);
    }
}
