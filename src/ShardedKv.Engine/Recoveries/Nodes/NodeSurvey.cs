using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Nodes;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Recoveries;

/// <summary>A node's report on itself, from which a recovery is planned. It is sent as JSON.</summary>
/// <param name="Cluster">The node's cluster, or null unless its data directory belongs to a cluster and still takes
/// part in it.</param>
/// <param name="Meta">The state of the meta group that the node currently uses.</param>
/// <param name="Heard">The nodes that this node has heard from too recently for them to count as lost.</param>
internal sealed record NodeSurvey(
    NodeRecord Node, ClusterId? Cluster, MetaState? Meta, ImmutableArray<NodeName> Heard,
    ImmutableArray<ReplicaSurvey> Replicas)
{
    /// <summary>Whether the node's settings make it read-only. The JSON of a <see cref="NodeRecord"/> leaves that
    /// out.</summary>
    public bool IsReadOnly { get; init; } = Node.IsReadOnly;

    /// <summary>When a read-only node last heard from each voter, by the voter's name, in milliseconds since 1970.
    /// Null from a version that does not record it.</summary>
    public IReadOnlyDictionary<string, long>? Contacts { get; init; }

    /// <summary>The last time by which every replica of a read-only node had all entries that its leader had reported
    /// as committed. It is the oldest of the replicas' times, in milliseconds since 1970, or 0 if it is
    /// unknown.</summary>
    public long CaughtUpAt { get; init; }
}

/// <summary>Describes one replica that a surveyed node hosts.</summary>
/// <param name="Founders">The members with which its group began.</param>
/// <param name="IsWithdrawn">True if the replica's store is damaged, so that it is of no use until it has fetched a new
/// one.</param>
/// <param name="State">The replica's log and store, or null if it is not running.</param>
internal sealed record ReplicaSurvey(
    NodeName Node, GroupId Group, ReplicaId Replica, Membership Founders, bool IsWithdrawn, ReplicaFindings? State)
{
    public static ReplicaSurvey Of<TActor>(NodeName node, LocalReplica<TActor> replica)
        where TActor : class =>
        new(node, replica.Group, replica.Replica, replica.Hosted.Initial, replica.WithdrawalReason is not null, null);
}

/// <summary>Describes the log and the store of a running replica.</summary>
/// <param name="Leads">True if the replica is the leader, has applied what earlier leaders committed, and has no
/// membership change in progress.</param>
/// <param name="Copies">The shard generations in its store.</param>
internal sealed record ReplicaFindings(
    Term Term, LogPosition LastLog, Membership Members, bool Leads, RecoveryMark Mark, ConfigNumber Configuration,
    ImmutableArray<ShardCopyFindings> Copies)
{
    /// <summary>True if the store has applied the whole log, so that a takeover will not change
    /// <see cref="Copies"/>.</summary>
    public bool IsApplied { get; init; }

    /// <inheritdoc cref="GroupRecovery.KnownCommit"/>
    public LogIndex KnownCommit { get; init; }

    /// <param name="store">Null for the meta group.</param>
    public static ReplicaFindings Of(
        GroupId group, ReplicaStatus status, bool hasCaughtUp, IStoreSnapshot? store) => new(
        status.Term,
        status.LastLog,
        status.Membership,
        hasCaughtUp && Engine.Members.GroupMembers.Settled(status) is not null,
        store is null ? default : GroupRecord.LoadRecovery(store),
        store is null ? default : GroupRecord.Load(group, store).Configuration.Number,
        store is null ? [] : [.. ShardGenerations.Records(store).Select(ShardCopyFindings.Of)])
        {
            IsApplied = status.Applied >= status.LastLog.Index,
        };
}

/// <summary>Describes one generation of a shard. The fields are those of <see cref="ShardRecord"/>.</summary>
internal sealed record ShardCopyFindings(
    ShardId Shard, ConfigNumber Generation, ShardState State, long Revision, ConfigNumber? LostAt, GroupId? To)
{
    /// <summary>A move has copied some of the shard's rows, and has not finished.</summary>
    public bool IsUnfinished { get; init; }

    public static ShardCopyFindings Of((ShardId Shard, ShardRecord Record) stored) => new(
        stored.Shard, stored.Record.Generation, stored.Record.State, stored.Record.Revision.Value,
        stored.Record.LostAt, stored.Record.To)
    {
        IsUnfinished = stored.Record.Copy is not null,
    };
}
