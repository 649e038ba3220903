using Akka.Actor;
using Akka.Event;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;

namespace ShardedKv.Actors.Messages;

/// <summary>To the region: the links to the other nodes.</summary>
/// <param name="Network">What the node knows of links; null if nothing is measured.</param>
internal sealed record PeerLinks(IReadOnlyDictionary<NodeName, IActorRef> Links, SharedLinkMap? Network = null)
    : IDeadLetterSuppression;

/// <summary>To region and node actor: a group's leader as one of its replicas here knows it.</summary>
internal sealed record LeaderIs(GroupId Group, NodeName Node) : IDeadLetterSuppression;

/// <summary>To the region: take no more requests and answer what waits.</summary>
/// <param name="Reason">For those that ask from now on. Null: requests are taken again.</param>
/// <param name="IsDrained">The node is drained, so it stops and resumes as its last peer goes and returns.</param>
internal sealed record StopAccepting(string? Reason, bool IsDrained = false) : IDeadLetterSuppression;

/// <summary>To the region: Akka.Cluster has downed this node, and its actor system ends.</summary>
internal sealed record NodeDowned : IDeadLetterSuppression
{
    public static readonly NodeDowned Instance = new();
}

/// <summary>To the node actor: what a replica here says of itself.</summary>
internal sealed record ReplicaReported(ReplicaReport Report) : IDeadLetterSuppression;

/// <summary>The node actor to itself: a child has thrown, and is being stopped.</summary>
internal sealed record ChildFailed(IActorRef Child, Exception Failure) : IDeadLetterSuppression;

/// <summary>On the event stream: the region has failed and begun again, without anything that it was told.</summary>
internal sealed record RegionRestarted;

/// <summary>The node actor to itself: a replica may begin another life.</summary>
internal sealed record RestartDue(GroupId Group);

/// <summary>To the node actor: it is to stop soon, and other nodes are to lead until then. Answered with <see cref="HandedOver"/>.</summary>
internal sealed record HandOverLeaderships
{
    public static readonly HandOverLeaderships Instance = new();
}

/// <summary>This node leads nothing any more that another could lead, or it has taken too long.</summary>
internal sealed record HandedOver : IDeadLetterSuppression
{
    public static readonly HandedOver Instance = new();
}

/// <summary>To the node actor: stop in order; it ends when everything is closed.</summary>
internal sealed record StopNode
{
    public static readonly StopNode Instance = new();
}

/// <summary>To the node actor: answered with a <see cref="Status.ClusterStatus"/>, merged from all nodes that answer in time.</summary>
internal sealed record StatusQuery(TimeSpan Wait);

/// <summary>To the node actor: answered with a <see cref="Status.NodeHealth"/>.</summary>
/// <param name="IgnoresRedundancy">Asks only whether requests are served, and not whether a node may be lost.</param>
internal sealed record HealthQuery(bool IgnoresRedundancy) : IDeadLetterSuppression
{
    public static readonly HealthQuery Instance = new(IgnoresRedundancy: false);

    public static readonly HealthQuery ForRequests = new(IgnoresRedundancy: true);
}

/// <summary>To the node actor: the events of a replica that is removed are gone.</summary>
/// <param name="Failure">Null: they are; else why they are not.</param>
internal sealed record JournalRemoved(GroupId Group, ReplicaId Replica, string? Failure);
