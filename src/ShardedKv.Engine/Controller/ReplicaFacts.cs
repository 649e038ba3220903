using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Controller;

/// <summary>Holds the parts of a replica's status report that the controller needs.</summary>
/// <param name="Term">The latest term that the replica knows.</param>
internal sealed record ReplicaFacts(GroupId Group, ReplicaId Replica, Term Term, bool Leads)
{
    /// <summary>The group's membership. Null if the replica does not lead, or if a change is in progress.</summary>
    public Membership? Members { get; init; }

    /// <summary>Whether the replica is down or has not caught up since it started, so that its group cannot count on
    /// it.</summary>
    public bool IsBehind { get; init; }

    /// <summary>The version of the placement that the replica applies as the leader.</summary>
    public long PlacementVersion { get; init; }

    /// <summary>The configuration at which the group has no shard and no hand-off left to finish. Null if it has
    /// either.</summary>
    public ConfigNumber? EmptyAt { get; init; }

    /// <summary>The newest configuration for which the replica holds an unfinished copy of a shard, or 0 if there is
    /// none.</summary>
    public ConfigNumber CopiesFor { get; init; }

    /// <summary>The shard copies that have nearly caught up. Only a leader reports them, because only it fetches
    /// shards.</summary>
    public ImmutableArray<PreCopy> NearlyCompleteCopies { get; init; } = [];

    /// <summary>The progress of the group's shard copies. Only a leader reports it.</summary>
    public ImmutableArray<CopyFacts> Copies { get; init; } = [];

    /// <summary>The size in bytes of each of the group's shards. Only a leader reports them.</summary>
    public ImmutableArray<KeyValuePair<ShardId, long>> ShardBytes { get; init; } = [];
}
