using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>A node's replica of g0.</summary>
/// <param name="Leads">The term in which it leads; null: it does not.</param>
/// <param name="Leader">Where g0 is led, as far as the replica knows; null: it knows no leader.</param>
/// <param name="MayConfirm">It runs, and its store is sound.</param>
internal sealed record MetaReplica(Term? Leads, NodeName? Leader, bool MayConfirm);
