using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Quorums;

namespace ShardedKv.Raft.Replication;

/// <summary>
/// Holds a leader's <see cref="Progress"/> for every other member, including learners, and computes the values that a
/// quorum has reached.
/// </summary>
internal sealed class Followers(ReplicaId self, Membership membership)
{
    private Progress[] _all = [];
    private ImmutableArray<FollowerStatus> _status = [];
    private Membership _membership = membership;

    /// <summary>The other members, in ascending order of their IDs.</summary>
    public IReadOnlyList<Progress> All => _all;

    public ReadOnlySpan<Progress> Span => _all;

    /// <summary>The followers' status. The same array is returned until something changes.</summary>
    public ImmutableArray<FollowerStatus> Status
    {
        get
        {
            var isSame = _status.Length == _all.Length;
            for (var i = 0; isSame && i < _all.Length; i++)
            {
                isSame = _status[i].Replica == _all[i].Replica && _status[i].Match == _all[i].Match
                    && _status[i].IsReadOnly == _all[i].IsReadOnly;
            }

            return _status = isSame ? _status : ImmutableCollectionsMarshal.AsImmutableArray(
                Array.ConvertAll(_all, static follower =>
                    new FollowerStatus(follower.Replica, follower.Match) { IsReadOnly = follower.IsReadOnly }));
        }
    }

    /// <summary>
    /// Switches to a new membership. Remaining members keep their progress, and removed members are forgotten.
    /// </summary>
    public void Adopt(Membership next, Func<ReplicaId, Progress> create)
    {
        _all = [.. next.Members.Where(member => member != self).Select(member => Find(member) ?? create(member))];
        _membership = next;
    }

    /// <returns>Null when <paramref name="replica"/> is not a member.</returns>
    public Progress? Find(ReplicaId replica)
    {
        foreach (var follower in _all)
        {
            if (follower.Replica == replica)
            {
                return follower;
            }
        }

        return null;
    }

    /// <param name="own">The leader's own value, which counts only in the voter sets that include the leader.</param>
    /// <returns>The greatest value that a quorum has reached; learners do not count.</returns>
    public long Reached(long own, Func<Progress, long> value)
    {
        Span<long> voters = stackalloc long[_membership.Voters.Length];
        Span<long> outgoing = stackalloc long[_membership.Outgoing.Length];
        Fill(voters, _membership.Voters, own, value);
        Fill(outgoing, _membership.Outgoing, own, value);
        return JointQuorum.Reached(voters, outgoing);
    }

    private void Fill(Span<long> values, ImmutableArray<ReplicaId> voters, long own, Func<Progress, long> value)
    {
        for (var i = 0; i < values.Length; i++)
        {
            if (voters[i] == self)
            {
                values[i] = own;
                continue;
            }

            var follower = Find(voters[i]);
            Invariant.Holds(follower is not null, "every other voter is a follower");
            values[i] = value(follower);
        }
    }
}
