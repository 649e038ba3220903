using System.Collections.Immutable;
using Akka.Event;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;

namespace ShardedKv.Actors.Nodes;

/// <summary>From the search for missing peers to the actor of a node or client. Closed.</summary>
internal abstract record SearchMessage : IDeadLetterSuppression
{
    private SearchMessage()
    {
    }

    /// <summary>Answered with a <see cref="Presence"/>.</summary>
    public sealed record WhoIsMissing : SearchMessage;

    /// <summary>A node has spoken from this address.</summary>
    /// <param name="Listed">All addresses that discovery returned last.</param>
    public sealed record Found(NodeName Node, string Address, IReadOnlyList<string> Listed) : SearchMessage;
}

/// <param name="Addresses">Of this actor system and of the peers that are not missing.</param>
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

/// <summary>To a node or client: nodes that belong to a cluster, or are about to.</summary>
internal sealed record NodesFound(ImmutableArray<FirstNode> Nodes) : IDeadLetterSuppression;
