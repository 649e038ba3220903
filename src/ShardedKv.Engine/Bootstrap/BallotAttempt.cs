using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>Counts the promises and acceptances for one Paxos ballot that this node has started.</summary>
/// <param name="fresh">The nodes that are asked to vote. They are also the proposed list, unless one of them has
/// accepted another list before.</param>
/// <param name="majority">The number of nodes that must promise, and then accept.</param>
internal sealed class BallotAttempt(
    Ballot ballot, ImmutableArray<FirstNode> fresh, int majority, MonotonicTime since)
{
    private readonly HashSet<NodeName> _promised = [];
    private readonly HashSet<NodeName> _accepted = [];
    private Proposal? _highestAccepted;
    private Proposal? _proposal;

    public Ballot Ballot => ballot;

    public ImmutableArray<FirstNode> Participants => fresh;

    public MonotonicTime StartedAt => since;

    /// <summary>Counts a promise.</summary>
    /// <returns>The proposal to send if this promise completes the majority, and otherwise null.</returns>
    public Proposal? Promised(FirstNode from, DiscoveryBootstrapMessage.Promise promise)
    {
        if (promise.Ballot != ballot || _proposal is not null || !fresh.Contains(from) || !_promised.Add(from.Name))
        {
            return null;
        }

        if (promise.Bound is { } bound && (_highestAccepted is null || bound.Ballot > _highestAccepted.Ballot))
        {
            _highestAccepted = bound;
        }

        // Paxos requires the accepted list with the highest ballot, because that list may already have been chosen.
        return _promised.Count < majority ? null : _proposal = new Proposal(ballot, _highestAccepted?.Nodes ?? fresh);
    }

    /// <summary>Counts an acceptance.</summary>
    /// <returns>The chosen proposal if this acceptance completes the majority, and otherwise null.</returns>
    public Proposal? Accepted(FirstNode from, DiscoveryBootstrapMessage.Accepted accepted) =>
        accepted.Ballot == ballot && fresh.Contains(from) && _accepted.Add(from.Name) && _accepted.Count == majority
            ? _proposal
            : null;
}
