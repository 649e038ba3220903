using System.Collections.Immutable;
using ShardedKv.Core.Controller;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>What a replica says of its group.</summary>
/// <param name="Term">The latest that it knows.</param>
internal sealed record ReplicaFacts(GroupId Group, ReplicaId Replica, Term Term, bool Leads)
{
    /// <summary>Null: it does not lead, or a change is half-way.</summary>
    public Membership? Members { get; init; }

    /// <summary>The replica is down, or has not caught up since its start, so its group cannot count on it.</summary>
    public bool IsBehind { get; init; }

    /// <summary>Of the placement that a leader follows.</summary>
    public long PlacementVersion { get; init; }

    /// <summary>The group has no shard and owes no other group a word, as of this configuration. Null: it has or owes one.</summary>
    public ConfigNumber? EmptyAt { get; init; }

    /// <summary>The newest configuration for which the replica holds an unfinished copy of a shard; 0: none.</summary>
    public ConfigNumber CopiesFor { get; init; }

    /// <summary>Copies ahead that lack little; of a leader, for only that fetches.</summary>
    public ImmutableArray<PreCopy> Close { get; init; } = [];

    /// <summary>Of a leader: how far its copies have come.</summary>
    public ImmutableArray<CopyFacts> Copies { get; init; } = [];

    /// <summary>Of a leader: what its shards hold, in bytes.</summary>
    public ImmutableArray<KeyValuePair<ShardId, long>> ShardBytes { get; init; } = [];
}
