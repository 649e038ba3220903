using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ShardedKv.Core.Bootstrap;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Runs discovery bootstrap: when the settings list no bootstrap nodes, the nodes that discovery finds agree on such a
/// list, even if each of them sees a different set of peers.
/// </summary>
/// <remarks>
/// <para>This is single-decree Paxos among at most <c>total</c> nodes, and every voting node is an acceptor. A node
/// proposes when it has the lowest name among the nodes that it sees. More than half of the nodes must accept a list,
/// so two lists are never both chosen. The node then starts as if the list were in its settings (see
/// <see cref="Bootstrapper"/>). Letting the node with the lowest name decide alone would be unsafe, because each side
/// of a partition has such a node.</para>
/// <para>A promise or acceptance is saved before the reply is sent. A node that knows the decided list no longer votes,
/// and answers with the list instead. A node that hears of a running cluster skips Paxos and joins it. A restarted node
/// only looks up the current addresses of the nodes in its list. <see cref="GatheringEffect.Found"/> is emitted once
/// per instance.</para>
/// <para>The class does no I/O and is not thread-safe. One actor calls <see cref="Look"/> on a timer until the list is
/// found, and <c>Read</c> for each message, also afterwards. After each call it performs the effects from
/// <see cref="TryNextEffect"/> in order.</para>
/// </remarks>
internal sealed class Gathering
{
    /// <summary>A node that has been silent for longer than this is no longer counted.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(3);

    /// <summary>
    /// A majority goes ahead without the missing nodes once the set of responding nodes has not changed for this long.
    /// </summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a node that already knows the list searches for the others' current addresses. After that, it uses the
    /// saved addresses.
    /// </summary>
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

    /// <param name="total">The maximum number of nodes at the cluster's first start.</param>
    /// <param name="kept">The record of the last <see cref="GatheringEffect.Keep"/>.</param>
    /// <param name="isMember">True if the data directory already belongs to a cluster. <paramref name="kept"/> must
    /// then have that cluster's bootstrap nodes as its decided list.</param>
    public Gathering(FirstNode self, int total, GatheringRecord kept, bool isMember, MonotonicTime now)
    {
        Invariant.Holds(
            total > 0 && !(isMember && kept.Decided.IsEmpty),
            "the expected node count is positive, and a member knows the cluster's nodes");
        (_self, _total, _record, _isMember, _began) = (self, total, kept, isMember, now);
        _sight = new GatheringSight(self, total, now);
    }

    /// <summary>What the node waits for, as text for the operator. Null once the list is found.</summary>
    public string? WaitingFor { get; private set; } = GatheringSight.FirstLook;

    /// <summary>The contacts that must be asked in another way whether they have a cluster, because a node with a
    /// fixed list answers no greeting.</summary>
    public IEnumerable<string> Unanswered => _record.Decided.IsEmpty ? _sight.Unanswered : [];

    /// <summary>
    /// True if the node takes no part in creating a cluster. It polls its contacts until a cluster exists.
    /// </summary>
    public bool IsReadOnly { get; init; }

    /// <summary>
    /// True if the node sends questions instead of greetings. The receiver of a greeting would count this read-only
    /// node as a founder.
    /// </summary>
    private bool OnlyAsks => IsReadOnly && _record.Decided.IsEmpty;

    private bool IsFormed => _isMember || _hasEntered || _record.IsFormed;

    /// <summary>
    /// Updates what this node's greetings say about its cluster. Call it periodically once the node runs.
    /// </summary>
    /// <param name="peers">The nodes that this node is connected to.</param>
    /// <param name="hasEntered">True if this node belongs to a cluster.</param>
    public void Follow(ImmutableArray<FirstNode> peers, bool hasEntered) => (_peers, _hasEntered) = (peers, hasEntered);

    /// <summary>
    /// Expires silent nodes and, until the list is found, greets all known addresses and tries to make progress. Call
    /// it several times a second.
    /// </summary>
    /// <param name="contacts">The <c>host:port</c> addresses that discovery has returned.</param>
    public void Look(IEnumerable<string> contacts, MonotonicTime now)
    {
        _sight.Forget(now);
        if (!_isFound)
        {
            _sight.See([.. contacts], now);
            foreach (var address in _sight.Contacts.Concat(_sight.Others.Select(node => node.Address))
                .Concat(_record.Decided.Select(node => node.Address))
                .Where(address => address != _self.Address).Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal))
            {
                _effects.Enqueue(new GatheringEffect.Send(address, Greeting(isAnswer: false)));
            }

            Go(now);
        }
    }

    /// <summary>Handles a message from another node or a client.</summary>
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

    /// <summary>Builds the message with which this node announces itself.</summary>
    /// <remarks>
    /// Only the first node of a list creates a cluster. A member of a running cluster puts itself first, so that not
    /// even a receiver of an earlier release creates a cluster from the list.
    /// </remarks>
    private GatheringMessage Greeting(bool isAnswer) =>
        OnlyAsks ? new GatheringMessage.Question { IsReadOnly = true }
        : IsFormed ? new GatheringMessage.Greeting(_total, [_self, .. _peers], isAnswer) { IsFormed = true }
        : new GatheringMessage.Greeting(_total, _record.Decided, isAnswer);

    /// <summary>
    /// Returns whether the greeting shows that a cluster already exists. An earlier release does not say so, but it may
    /// name this node as the sole founder, with a data directory that this node has lost.
    /// </summary>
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
            // The sender's address is current, whereas the others may have moved. If neither this node nor the sender
            // is in the list, the sender is added, so that this node can join through it.
            var isFirst = greeting.Cluster.Any(node => node.Name == _self.Name || node.Name == from.Name);
            Decide(
            [
                .. greeting.Cluster.Select(node => node.Name == from.Name ? from : node),
                .. (isFirst ? [] : new[] { from })
            ]);
        }

        if (!greeting.IsAnswer)
        {
            Tell(from, Greeting(isAnswer: true), now);
        }
    }

    /// <summary>
    /// Takes the next step: resolves the addresses of a decided list, or starts a ballot if this node is the proposer
    /// and nothing is missing.
    /// </summary>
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
        if (WaitingFor is null && fresh[0] == _self
            && (_attempt is null || now.Milliseconds - _attempt.Since.Milliseconds >= Retry.TotalMilliseconds))
        {
            _round = Math.Max(_round, _record.Promised.Round) + 1;
            _attempt = new GatheringAttempt(new Ballot(_round, _self.Name), fresh, _sight.Majority, now);
            TellAll(fresh, new GatheringMessage.Prepare(_attempt.Ballot), now);
        }

        WaitingFor ??= $"{fresh[0].Name} to propose the bootstrap nodes";
    }

    /// <summary>Handles a Paxos message, as acceptor or as proposer.</summary>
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

    /// <summary>
    /// Finishes with a list that was decided earlier, once enough of its nodes have answered or <see cref="ReturnMax"/>
    /// has passed. Their addresses may have changed since.
    /// </summary>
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

        // Other nodes may have joined the running cluster, or replaced the listed ones, so they are included too.
        var others = IsFormed ? _sight.Others.Where(node => _record.Decided.All(first => first.Name != node.Name)) : [];
        End(
        [
            .. _record.Decided.Select(node => _sight.Find(node.Name) ?? (node.Name == _self.Name ? _self : node)),
            .. others
        ]);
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

    // A message to this node itself is handled at once, so that its own vote follows the same rules as any other.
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
