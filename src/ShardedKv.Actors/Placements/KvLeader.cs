using Akka.Actor;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Placements;

/// <summary>The node that leads a group.</summary>
/// <param name="Address">Of its actor system, as Akka.Cluster's members have it.</param>
public sealed record KvLeader(NodeName Node, Address Address);
