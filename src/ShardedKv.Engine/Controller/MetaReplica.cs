using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Describes the status of this node's replica of the meta group (g0).</summary>
/// <param name="Leads">The term in which the replica leads, or null if it does not lead.</param>
/// <param name="Leader">The node that leads g0 as far as the replica knows, or null if it knows no leader.</param>
/// <param name="MayConfirm">Whether the replica may serve linearizable reads. It must be running and have an intact
/// store.</param>
internal sealed record MetaReplica(Term? Leads, NodeName? Leader, bool MayConfirm);
