using System.Collections.Immutable;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>A list of bootstrap nodes that is proposed under a Paxos ballot.</summary>
/// <param name="Nodes">The bootstrap nodes, in the order that all nodes will use.</param>
internal sealed record Proposal(Ballot Ballot, ImmutableArray<FirstNode> Nodes);

/// <summary>The durable Paxos state of a node. A node that forgot it could help to create two clusters.</summary>
/// <param name="Promised">The highest ballot that the node has promised. It rejects lower ones.</param>
/// <param name="Accepted">The last proposal that the node has accepted, or null if there is none.</param>
/// <param name="Decided">The chosen bootstrap nodes. Empty until the node knows the decision.</param>
internal sealed record DiscoveryBootstrapRecord(Ballot Promised, Proposal? Accepted, ImmutableArray<FirstNode> Decided)
{
    public static DiscoveryBootstrapRecord None { get; } = new(Ballot.None, null, []);

    /// <summary>The cluster existed before this node, which joins it through the nodes in <see cref="Decided"/>.
    /// </summary>
    public bool IsFormed { get; init; }
}
