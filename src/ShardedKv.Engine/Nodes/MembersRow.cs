using System.Collections.Immutable;
using ShardedKv.Engine.Members;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Nodes;

/// <summary>Describes a group's membership as its leader sees it, for a node's report.</summary>
/// <param name="Learners">The replicas that receive the log but do not vote.</param>
/// <param name="IsSettled">True if the membership is committed and no change is in progress.</param>
/// <param name="PlacementVersion">The version of the placement that the leader works towards, or 0 if it knows
/// none.</param>
/// <param name="Behind">How far each learner lags behind the leader.</param>
internal sealed record MembersRow(
    ImmutableArray<long> Voters, ImmutableArray<long> Learners, bool IsSettled, long PlacementVersion,
    ImmutableArray<BehindRow> Behind)
{
    /// <returns>Null if the replica is not the leader.</returns>
    public static MembersRow? Of(ReplicaStatus status, long placementVersion) => status.Role != ReplicaRole.Leader ? null : new MembersRow(
        [.. status.Membership.Voters.Select(voter => voter.Value)],
        [.. status.Membership.Learners.Select(learner => learner.Value)],
        GroupMembers.Settled(status) is not null,
        placementVersion,
        [.. status.Followers.Where(follower => status.Membership.Learners.Contains(follower.Replica))
            .Select(follower => new BehindRow(
                follower.Replica.Value, status.LastLog.Index.Value - follower.Match.Value))]);

    public Membership Membership() =>
        Raft.Memberships.Membership.Of(Voters.Select(voter => new ReplicaId(voter)))
            .WithLearners(Learners.Select(learner => new ReplicaId(learner)));
}

/// <summary>Gives the number of log entries that a learner lacks.</summary>
internal sealed record BehindRow(long Replica, long Entries);
