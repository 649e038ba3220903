using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>Tells the links and the region which replicas this node hosts.</summary>
internal sealed record HostedReplicas(ImmutableSortedDictionary<GroupId, HostedReplicaRef> Groups)
    : IDeadLetterSuppression;

/// <summary>Identifies a replica on this node and its actor.</summary>
internal sealed record HostedReplicaRef(ReplicaId Replica, IActorRef Actor)
{
    /// <summary>
    /// Whether the replica is still reading its Raft log. It answers no request until it has finished.
    /// </summary>
    public bool IsStarting { get; init; }
}
