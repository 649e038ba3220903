using Akka.Actor;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Placements;

/// <summary>The node that leads a group.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="Address">
/// The address of the node's actor system, in the form that Akka.Cluster uses for its members.
/// </param>
public sealed record KvLeader(NodeName Node, Address Address);
