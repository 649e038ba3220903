using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Replicas;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Messages;

/// <summary>Whom a replica answers.</summary>
/// <param name="Actor">Null for what the group proposes itself.</param>
/// <param name="Parent">As in <see cref="Peers.ReplicaRequest"/>.</param>
internal readonly record struct Caller(IActorRef? Actor, Correlation Correlation, string? Parent = null);

/// <summary>To the replica: its store holds everything up to here.</summary>
internal sealed record AppliedUpTo(LogIndex Index) : IDeadLetterSuppression;

/// <summary>To the replica: a transaction has locked a key of this one's write.</summary>
internal sealed record FoundLocked(Caller Caller) : IDeadLetterSuppression;

/// <summary>To the applier: these questions are answered when something has changed.</summary>
internal sealed record HoldWatches(ImmutableArray<KeyRead<Caller>> Reads) : IDeadLetterSuppression;

/// <summary>To replicas: the newest state of the meta group. A leader brings its group to the newest configuration and placement.</summary>
internal sealed record MetaIs(MetaState State) : IDeadLetterSuppression;

/// <summary>To the meta group's replica: a command of the node itself. Its outcome shows in the state; the node asks again when it does not.</summary>
internal sealed record ProposeMeta(ReadOnlyMemory<byte> Command);

/// <summary>To a replica: hand leadership over, if it is yours.</summary>
internal sealed record HandLeadershipTo(ReplicaId To);

/// <summary>To replicas: how the disks of the nodes are.</summary>
/// <param name="Reports">Of the nodes that can be heard, this one included.</param>
internal sealed record NodeDisks(ImmutableDictionary<NodeName, DiskReport> Reports) : IDeadLetterSuppression
{
    /// <summary>This node's own disk is running out of room, as in <see cref="Engine.Nodes.DiskWatch"/>.</summary>
    public bool SavesSpace { get; init; }

    /// <summary>The cluster is taking its last restore point, so this node must acknowledge no more writes.</summary>
    public bool RefusesWrites { get; init; }

    /// <param name="replicas">Of one group.</param>
    public GroupDisks Of(ImmutableSortedDictionary<ReplicaId, NodeName> replicas) => GroupDisks.Of(replicas, Reports);
}
