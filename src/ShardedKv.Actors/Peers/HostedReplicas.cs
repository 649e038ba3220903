using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Peers;

/// <summary>To links and region: the replicas that this node hosts.</summary>
internal sealed record HostedReplicas(ImmutableSortedDictionary<GroupId, HostedReplicaRef> Groups) : IDeadLetterSuppression
{
    /// <summary>Only this node's own region may still use them.</summary>
    public bool AreClosedToPeers { get; init; }
}

internal sealed record HostedReplicaRef(ReplicaId Replica, IActorRef Actor)
{
    /// <summary>It reads its journal yet, and answers nobody before that is done.</summary>
    public bool IsStarting { get; init; }
}
