using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>Has nodes that no list names agree upon the cluster's first nodes, however different the sets of others are that each of them sees.</summary>
/// <remarks>
/// One decree of Paxos among at most <c>total</c> nodes: more than half of them have to accept a list of first nodes, so two lists are never both decided. What follows then is the same
/// as with a list in the settings (<see cref="Bootstrapper"/>). Rejected: the node with the lowest name says who is in. Two halves that do not see each other each have one.
/// One caller; drain the effects after each input.
/// </remarks>
internal sealed class Gathering
{
    /// <summary>A node that was not heard of for this long is not counted.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(3);

    /// <summary>More than half begin without the others once nobody has come for this long.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(10);

    /// <summary>A node of a cluster that was founded looks for this long where the others are now. Then the addresses that it remembers have to do.</summary>
    public static readonly TimeSpan ReturnMax = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    private readonly FirstNode _self;
    private readonly int _total;
    private readonly GatheringSight _sight;
    private readonly bool _isMember;
    private readonly Queue<GatheringEffect> _effects = [];
    private readonly MonotonicTime _began;
    private GatheringRecord _record;
    private long _round;
    private bool _isFound;
    private GatheringAttempt? _attempt;
    private ImmutableArray<FirstNode> _peers = [];
    private bool _hasEntered;
    private bool _hasMetRunningCluster;

    /// <param name="total">Nodes that there are at the first start, at most.</param>
    /// <param name="kept">As the last <see cref="GatheringEffect.Keep"/> had it.</param>
    /// <param name="isMember">This node's data directory is a cluster's already, whose first nodes <paramref name="kept"/> has as decided.</param>
    public Gathering(FirstNode self, int total, GatheringRecord kept, bool isMember, MonotonicTime now)
    {
        Invariant.Holds(
            total > 0 && !(isMember && kept.Decided.IsEmpty),
            "the expected node count is positive, and a member knows the cluster's nodes");
        (_self, _total, _record, _isMember, _began) = (self, total, kept, isMember, now);
        _sight = new GatheringSight(self, total, now);
    }

    /// <summary>What is missing, in words for an operator; null: nothing.</summary>
    public string? WaitingFor { get; private set; } = GatheringSight.FirstLook;

    /// <summary>The contacts that must be asked in another way whether they have a cluster, because a node with a
    /// fixed list answers no greeting.</summary>
    public IEnumerable<string> Unanswered => _record.Decided.IsEmpty ? _sight.Unanswered : [];

    /// <summary>The node takes no part in founding a cluster. It asks around until there is one.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Such a node sends no greeting, because whoever hears one counts its sender as a founder.</summary>
    private bool OnlyAsks => IsReadOnly && _record.Decided.IsEmpty;

    private bool IsFormed => _isMember || _hasEntered || _record.IsFormed;

    /// <summary>Call now and then once the node runs.</summary>
    /// <param name="peers">The nodes that it is connected to.</param>
    /// <param name="hasEntered">It belongs to a cluster.</param>
    public void Follow(ImmutableArray<FirstNode> peers, bool hasEntered) => (_peers, _hasEntered) = (peers, hasEntered);

    /// <summary>Time has passed. Several times a second.</summary>
    /// <param name="contacts">Where nodes may be, <c>host:port</c>, as far as this node can see.</param>
    public void Look(IEnumerable<string> contacts, MonotonicTime now)
    {
        _sight.Forget(now);
        if (!_isFound)
        {
            _sight.See([.. contacts], now);
            foreach (var address in _sight.Contacts.Concat(_sight.Others.Select(node => node.Address)).Concat(_record.Decided.Select(node => node.Address))
                .Where(address => address != _self.Address).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal))
            {
                _effects.Enqueue(new GatheringEffect.Send(address, Greeting(isAnswer: false)));
            }

            Go(now);
        }
    }

    public void Read(FirstNode from, GatheringMessage message, MonotonicTime now)
    {
        if (message is GatheringMessage.Question question)
        {
            if (question.IsReadOnly)
            {
                _sight.HearReadOnly(from, now);
            }

            if (!OnlyAsks)
            {
                Tell(from, Greeting(isAnswer: true), now);
            }

            return;
        }

        if (from.Name == _self.Name && from != _self)
        {
            _sight.HearNamesake(from, now);
            return;
        }

        if (message is GatheringMessage.Greeting greeting)
        {
            Read(from, greeting, now);
        }
        else if (!_record.Decided.IsEmpty)
        {
            Tell(from, Greeting(isAnswer: true), now);
        }
        else if (!IsReadOnly)
        {
            Vote(from, message, now);
        }

        if (!_isFound)
        {
            Go(now);
        }
    }

    public bool TryNextEffect([NotNullWhen(true)] out GatheringEffect? effect) => _effects.TryDequeue(out effect);

    /// <remarks>Only the first node of a list founds a cluster. The sender comes first, so not even a receiver of an
    /// earlier release takes the list for a reason to found one.</remarks>
    private GatheringMessage Greeting(bool isAnswer) =>
        OnlyAsks ? new GatheringMessage.Question { IsReadOnly = true }
        : IsFormed ? new GatheringMessage.Greeting(_total, [_self, .. _peers], isAnswer) { IsFormed = true }
        : new GatheringMessage.Greeting(_total, _record.Decided, isAnswer);

    /// <summary>A node of an earlier release may name a sole founder whose data directory this node has lost.</summary>
    private bool TellsOfFormedCluster(GatheringMessage.Greeting greeting) => greeting.IsFormed
        || (greeting.Cluster is [var only] && only.Name == _self.Name && only.Incarnation != _self.Incarnation);

    private void Read(FirstNode from, GatheringMessage.Greeting greeting, MonotonicTime now)
    {
        if (from != _self && !_isFound)
        {
            _sight.Hear(from, greeting.Total, now);
        }

        _hasMetRunningCluster |= greeting is { IsFormed: true, Cluster.Length: > 1 };
        if (_record.Decided.IsEmpty && from != _self && TellsOfFormedCluster(greeting))
        {
            // A node that is not in its own list can only join.
            _record = _record with { IsFormed = true };
            Decide([from, .. greeting.Cluster.Where(node => node.Name != from.Name && node.Name != _self.Name)]);
        }
        else if (_record.Decided.IsEmpty && !greeting.Cluster.IsEmpty)
        {
            // The sender is there, wherever the others are now. Who is none of the first joins through it.
            var isFirst = greeting.Cluster.Any(node => node.Name == _self.Name || node.Name == from.Name);
            Decide([.. greeting.Cluster.Select(node => node.Name == from.Name ? from : node), .. (isFirst ? [] : new[] { from })]);
        }

        if (!greeting.IsAnswer)
        {
            Tell(from, Greeting(isAnswer: true), now);
        }
    }

    /// <summary>Goes on as far as what is known allows.</summary>
    private void Go(MonotonicTime now)
    {
        if (!_record.Decided.IsEmpty)
        {
            Return(now);
            return;
        }

        if (IsReadOnly)
        {
            WaitingFor = "the voting nodes to found a cluster, which a read-only node can only join";
            return;
        }

        var fresh = _sight.Nodes;
        WaitingFor = _sight.Missing(now);
        if (WaitingFor is null && fresh[0] == _self && (_attempt is null || now.Milliseconds - _attempt.Since.Milliseconds >= Retry.TotalMilliseconds))
        {
            _round = Math.Max(_round, _record.Promised.Round) + 1;
            _attempt = new GatheringAttempt(new Ballot(_round, _self.Name), fresh, _sight.Majority, now);
            TellAll(fresh, new GatheringMessage.Prepare(_attempt.Ballot), now);
        }

        WaitingFor ??= $"{fresh[0].Name} to propose the bootstrap nodes";
    }

    private void Vote(FirstNode from, GatheringMessage message, MonotonicTime now)
    {
        switch (message)
        {
            case GatheringMessage.Prepare or GatheringMessage.Accept when !_sight.MayVote(now):
                break;
            case GatheringMessage.Prepare prepare when prepare.Ballot > _record.Promised:
                Keep(_record with { Promised = prepare.Ballot });
                Tell(from, new GatheringMessage.Promise(prepare.Ballot, _record.Accepted), now);
                break;
            case GatheringMessage.Accept accept when accept.Proposal.Ballot >= _record.Promised:
                Keep(_record with { Promised = accept.Proposal.Ballot, Accepted = accept.Proposal });
                Tell(from, new GatheringMessage.Accepted(accept.Proposal.Ballot), now);
                break;
            case GatheringMessage.Prepare or GatheringMessage.Accept:
                Tell(from, new GatheringMessage.Refused(_record.Promised), now);
                break;
            case GatheringMessage.Promise promise:
                if (_attempt is { } attempt && attempt.Promised(from, promise) is { } proposal)
                {
                    TellAll(attempt.Fresh, new GatheringMessage.Accept(proposal), now);
                }

                break;
            case GatheringMessage.Accepted accepted:
                if (_attempt?.Accepted(from, accepted) is { } chosen)
                {
                    Decide(chosen.Nodes);
                    foreach (var other in _sight.Others)
                    {
                        Tell(other, Greeting(isAnswer: true), now);
                    }
                }

                break;
            case GatheringMessage.Refused refused:
                _round = Math.Max(_round, refused.Promised.Round);
                break;
        }
    }

    private void Decide(ImmutableArray<FirstNode> nodes)
    {
        Keep(_record with { Decided = nodes });
        End(nodes);
    }

    /// <summary>The cluster was founded, and the nodes may have moved since.</summary>
    private void Return(MonotonicTime now)
    {
        var there = _record.Decided.Count(node => node.Name == _self.Name || _sight.Find(node.Name) is not null);
        var isEnough = there > _record.Decided.Length / 2 || (IsFormed && _hasMetRunningCluster);
        if (!isEnough && now.Milliseconds - _began.Milliseconds < ReturnMax.TotalMilliseconds)
        {
            WaitingFor =
                "discovery to find the nodes of "
                + $"this cluster ({string.Join(", ", _record.Decided.Select(node => node.Name))})";
            return;
        }

        // Others than the first take part in it by now, perhaps in their place.
        var others = IsFormed ? _sight.Others.Where(node => _record.Decided.All(first => first.Name != node.Name)) : [];
        End([.. _record.Decided.Select(node => _sight.Find(node.Name) ?? (node.Name == _self.Name ? _self : node)), .. others]);
    }

    private void End(ImmutableArray<FirstNode> nodes)
    {
        (_isFound, WaitingFor, _attempt) = (true, null, null);
        _effects.Enqueue(new GatheringEffect.Found(nodes));
    }

    private void Keep(GatheringRecord record)
    {
        _record = record;
        _effects.Enqueue(new GatheringEffect.Keep(record));
    }

    private void TellAll(ImmutableArray<FirstNode> nodes, GatheringMessage message, MonotonicTime now)
    {
        foreach (var node in nodes)
        {
            Tell(node, message, now);
        }
    }

    // A node's own vote is a vote like any other.
    private void Tell(FirstNode to, GatheringMessage message, MonotonicTime now)
    {
        if (to != _self)
        {
            _effects.Enqueue(new GatheringEffect.Send(to.Address, message));
        }
        else if (_record.Decided.IsEmpty)
        {
            Vote(_self, message, now);
        }
    }
}
