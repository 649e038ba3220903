using System.Collections.Immutable;

namespace ShardedKv.Engine.Bootstrap;

/// <param name="Nodes">The first nodes, in the order in which all of them will have them.</param>
internal sealed record Proposal(Ballot Ballot, ImmutableArray<FirstNode> Nodes);

/// <summary>What a node has to remember of the gathering, or it could help to found two clusters.</summary>
/// <param name="Promised">It takes part in nothing older.</param>
/// <param name="Accepted">Null: nothing yet.</param>
/// <param name="Decided">The first nodes; empty while that is open.</param>
internal sealed record GatheringRecord(Ballot Promised, Proposal? Accepted, ImmutableArray<FirstNode> Decided)
{
    public static GatheringRecord None { get; } = new(Ballot.None, null, []);

    /// <summary>The cluster existed before this node, which joins it through the nodes in <see cref="Decided"/>.
    /// </summary>
    public bool IsFormed { get; init; }
}
