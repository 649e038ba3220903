using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>One ballot of this node's, and who has answered it.</summary>
/// <param name="fresh">Who is asked.</param>
/// <param name="majority">So many of them have to promise, and then to accept.</param>
internal sealed class GatheringAttempt(Ballot ballot, ImmutableArray<FirstNode> fresh, int majority, MonotonicTime since)
{
    private readonly HashSet<NodeName> _promised = [];
    private readonly HashSet<NodeName> _accepted = [];
    private Proposal? _bound;
    private Proposal? _proposal;

    public Ballot Ballot => ballot;

    public ImmutableArray<FirstNode> Fresh => fresh;

    public MonotonicTime Since => since;

    /// <returns>What to propose, once a majority has promised. Null: not yet, or it was said before.</returns>
    public Proposal? Promised(FirstNode from, GatheringMessage.Promise promise)
    {
        if (promise.Ballot != ballot || _proposal is not null || !fresh.Contains(from) || !_promised.Add(from.Name))
        {
            return null;
        }

        if (promise.Bound is { } bound && (_bound is null || bound.Ballot > _bound.Ballot))
        {
            _bound = bound;
        }

        // What any of them has accepted may be decided already.
        return _promised.Count < majority ? null : _proposal = new Proposal(ballot, _bound?.Nodes ?? fresh);
    }

    /// <returns>What is decided, once a majority has accepted it. Null: not yet.</returns>
    public Proposal? Accepted(FirstNode from, GatheringMessage.Accepted accepted) =>
        accepted.Ballot == ballot && fresh.Contains(from) && _accepted.Add(from.Name) && _accepted.Count == majority ? _proposal : null;
}
