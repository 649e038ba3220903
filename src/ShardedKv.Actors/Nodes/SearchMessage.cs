using System.Collections.Immutable;
using Akka.Event;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Actors.Nodes;

/// <summary>A message from the search for missing peers to the actor of a node or client node.</summary>
internal abstract record SearchMessage : IDeadLetterSuppression
{
    private SearchMessage()
    {
    }

    /// <summary>Asks whether any peer is missing. The actor answers with a <see cref="Presence"/>.</summary>
    public sealed record WhoIsMissing : SearchMessage;

    /// <summary>Reports that a node has answered from this address.</summary>
    /// <param name="Listed">All addresses that discovery returned last.</param>
    public sealed record Found(NodeName Node, string Address, IReadOnlyList<string> Listed) : SearchMessage;
}

/// <summary>Tells the search for missing peers which peers a node is connected to.</summary>
/// <param name="Addresses">The addresses of this actor system and of the peers that are not missing.</param>
internal sealed record Presence(bool IsPeerMissing, IReadOnlyList<string> Addresses) : IDeadLetterSuppression
{
    /// <summary>The peers that are not missing, without their incarnations.</summary>
    public ImmutableArray<FirstNode> Peers { get; init; } = [];

    public bool HasCluster { get; init; }

    /// <summary>Null if the node has no cluster.</summary>
    public ClusterId? Cluster { get; init; }

    /// <summary>Null for a client, and if the node has no cluster.</summary>
    public HistoryReport? History { get; init; }
}

/// <summary>Tells a node or client node about nodes that belong to a cluster, or are about to.</summary>
internal sealed record NodesFound(ImmutableArray<FirstNode> Nodes) : IDeadLetterSuppression;
