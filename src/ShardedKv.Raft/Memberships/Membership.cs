using System.Collections.Immutable;
using ShardedKv.Raft.Quorums;

namespace ShardedKv.Raft.Memberships;

/// <summary>Lists the voters and learners of a group. Two memberships are equal if their contents are.</summary>
/// <remarks>
/// A membership is a joint configuration (Raft §6) while <see cref="Outgoing"/> is not empty. Every decision then needs
/// both a majority of <see cref="Voters"/> and a majority of <see cref="Outgoing"/>.
/// </remarks>
internal sealed record Membership
{
    /// <param name="voters">The voters, in ascending order and without duplicates. Otherwise the constructor throws
    /// <see cref="ArgumentException"/>.</param>
    public Membership(ImmutableArray<ReplicaId> voters)
        : this(voters, [], [])
    {
    }

    /// <param name="voters">The voters. All three lists must be in ascending order and without duplicates, or the
    /// constructor throws <see cref="ArgumentException"/>.</param>
    /// <param name="outgoing">The voters before the change in progress. It is empty if no change is in
    /// progress.</param>
    /// <param name="learners">The learners, none of which may be in <paramref name="voters"/>. A learner may be in
    /// <paramref name="outgoing"/>, and then votes until the joint configuration ends.</param>
    public Membership(
        ImmutableArray<ReplicaId> voters, ImmutableArray<ReplicaId> outgoing, ImmutableArray<ReplicaId> learners)
    {
        Check(voters, nameof(voters));
        Check(outgoing, nameof(outgoing));
        Check(learners, nameof(learners));
        if (voters.IsEmpty && !outgoing.IsEmpty)
        {
            throw new ArgumentException("a joint configuration must have incoming voters", nameof(voters));
        }

        if (voters.Any(voter => learners.Contains(voter)))
        {
            throw new ArgumentException("a replica cannot be both a learner and a voter", nameof(learners));
        }

        Voters = voters;
        Outgoing = outgoing;
        Learners = learners;
        Members = outgoing.IsEmpty && learners.IsEmpty
            ? voters
            : [.. voters.Concat(outgoing).Concat(learners).Distinct().Order()];
    }

    public ImmutableArray<ReplicaId> Voters { get; }

    public ImmutableArray<ReplicaId> Outgoing { get; }

    /// <summary>
    /// The replicas that receive the log without being among <see cref="Voters"/>. Being a learner counts toward no
    /// quorum.
    /// </summary>
    public ImmutableArray<ReplicaId> Learners { get; }

    /// <summary>All voters, outgoing voters and learners, in ascending order.</summary>
    public ImmutableArray<ReplicaId> Members { get; }

    public bool IsJoint => !Outgoing.IsEmpty;

    /// <summary>Creates a membership of these voters, which may be in any order.</summary>
    public static Membership Of(params IEnumerable<ReplicaId> voters) => new([.. voters.Order()]);

    /// <summary>Returns a copy whose learners are replaced by these, which may be in any order.</summary>
    public Membership WithLearners(params IEnumerable<ReplicaId> learners) =>
        new(Voters, Outgoing, [.. learners.Order()]);

    /// <summary>Whether the replica currently votes, as an incoming or an outgoing voter.</summary>
    public bool HasVoter(ReplicaId replica) => Voters.Contains(replica) || Outgoing.Contains(replica);

    /// <summary>
    /// Whether the replicas that agree form a quorum: a majority of the voters and, in a joint configuration, also a
    /// majority of the outgoing voters.
    /// </summary>
    public bool IsQuorum(Func<ReplicaId, bool> agrees) => JointQuorum.Has(this, agrees);

    public bool HasMember(ReplicaId replica) => Members.Contains(replica);

    public bool Equals(Membership? other) =>
        other is not null && Voters.AsSpan().SequenceEqual(other.Voters.AsSpan())
        && Outgoing.AsSpan().SequenceEqual(other.Outgoing.AsSpan())
        && Learners.AsSpan().SequenceEqual(other.Learners.AsSpan());

    public override int GetHashCode()
    {
        var hash = default(HashCode);
        foreach (var member in Members)
        {
            hash.Add(member);
        }

        hash.Add(Outgoing.Length);
        return hash.ToHashCode();
    }

    public override string ToString() =>
        string.Join(",", Voters) + (IsJoint ? $" from {string.Join(",", Outgoing)}" : "")
        + (Learners.IsEmpty ? "" : $" learning {string.Join(",", Learners)}");

    private static void Check(ImmutableArray<ReplicaId> replicas, string name)
    {
        if (replicas.IsDefault)
        {
            throw new ArgumentException($"{name} are missing", name);
        }

        for (var i = 1; i < replicas.Length; i++)
        {
            if (replicas[i - 1] >= replicas[i])
            {
                throw new ArgumentException(
                    $"{name} must be in ascending order, but {replicas[i - 1]} comes before {replicas[i]}", name);
            }
        }
    }
}
