using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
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
/// only looks up the current addresses of the nodes in its list. <see cref="DiscoveryBootstrapEffect.Found"/> is
/// emitted once per instance.</para>
/// <para>The class does no I/O and is not thread-safe. One actor calls <see cref="Tick"/> on a timer until the list is
/// found, and <c>Handle</c> for each message, also afterwards. After each call it performs the effects from
/// <see cref="TryNextEffect"/> in order.</para>
/// </remarks>
internal sealed class DiscoveryBootstrap
{
    /// <summary>A node that has been silent for longer than this is no longer counted.</summary>
    public static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(3);

    /// <summary>
    /// A majority goes ahead without the missing nodes once the set of responding nodes has not changed for this long.
    /// </summary>
    public static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a node that already knows the list searches for the others' current addresses. After that, it uses the
    /// saved addresses.
    /// </summary>
    public static readonly TimeSpan RediscoveryTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private readonly FirstNode _self;
    private readonly int _total;
    private readonly DiscoveredPeers _view;
    private readonly bool _isMember;
    private readonly Queue<DiscoveryBootstrapEffect> _effects = [];
    private readonly MonotonicTime _startedAt;
    private DiscoveryBootstrapRecord _record;
    private long _round;
    private bool _isFound;
    private BallotAttempt? _attempt;
    private ImmutableArray<FirstNode> _peers = [];
    private bool _hasEntered;
    private bool _hasMetRunningCluster;

    /// <param name="total">The maximum number of nodes at the cluster's first start.</param>
    /// <param name="kept">The record of the last <see cref="DiscoveryBootstrapEffect.Keep"/>.</param>
    /// <param name="isMember">True if the data directory already belongs to a cluster. <paramref name="kept"/> must
    /// then have that cluster's bootstrap nodes as its decided list.</param>
    public DiscoveryBootstrap(
        FirstNode self, int total, DiscoveryBootstrapRecord kept, bool isMember, MonotonicTime now)
    {
        Invariant.Holds(
            total > 0 && !(isMember && kept.Decided.IsEmpty),
            "the expected node count is positive, and a member knows the cluster's nodes");
        (_self, _total, _record, _isMember, _startedAt) = (self, total, kept, isMember, now);
        _view = new DiscoveredPeers(self, total, now);
    }

    /// <summary>What the node waits for, as text for the operator. Null once the list is found.</summary>
    public string? WaitingFor { get; private set; } = DiscoveredPeers.FirstDiscoveryResult;

    /// <summary>The contacts that must be asked in another way whether they have a cluster, because a node with a
    /// fixed list answers no greeting.</summary>
    public IEnumerable<string> Unanswered => _record.Decided.IsEmpty ? _view.Unanswered : [];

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
    public void UpdatePeers(ImmutableArray<FirstNode> peers, bool hasEntered) =>
        (_peers, _hasEntered) = (peers, hasEntered);

    /// <summary>
    /// Expires silent nodes and, until the list is found, greets all known addresses and tries to make progress. Call
    /// it several times a second.
    /// </summary>
    /// <param name="contacts">The <c>host:port</c> addresses that discovery has returned.</param>
    public void Tick(IEnumerable<string> contacts, MonotonicTime now)
    {
        _view.ExpireSilent(now);
        if (!_isFound)
        {
            _view.SetContacts([.. contacts], now);
            foreach (var address in _view.Contacts.Concat(_view.Others.Select(node => node.Address))
                .Concat(_record.Decided.Select(node => node.Address))
                .Where(address => address != _self.Address).Distinct(StringComparer.Ordinal)
                .Order(StringComparer.Ordinal))
            {
                _effects.Enqueue(new DiscoveryBootstrapEffect.Send(address, Greeting(isAnswer: false)));
            }

            Advance(now);
        }
    }

    /// <summary>Handles a message from another node or a client.</summary>
    public void Handle(FirstNode from, DiscoveryBootstrapMessage message, MonotonicTime now)
    {
        if (message is DiscoveryBootstrapMessage.Question question)
        {
            if (question.IsReadOnly)
            {
                _view.RecordReadOnly(from, now);
            }

            if (!OnlyAsks)
            {
                Send(from, Greeting(isAnswer: true), now);
            }

            return;
        }

        if (from.Name == _self.Name && from != _self)
        {
            _view.RecordDuplicateName(from, now);
            return;
        }

        if (message is DiscoveryBootstrapMessage.Greeting greeting)
        {
            Handle(from, greeting, now);
        }
        else if (!_record.Decided.IsEmpty)
        {
            Send(from, Greeting(isAnswer: true), now);
        }
        else if (!IsReadOnly)
        {
            Vote(from, message, now);
        }

        if (!_isFound)
        {
            Advance(now);
        }
    }

    public bool TryNextEffect([NotNullWhen(true)] out DiscoveryBootstrapEffect? effect) =>
        _effects.TryDequeue(out effect);

    /// <summary>Builds the message with which this node announces itself.</summary>
    private DiscoveryBootstrapMessage Greeting(bool isAnswer) =>
        OnlyAsks ? new DiscoveryBootstrapMessage.Question { IsReadOnly = true }
        : IsFormed ? new DiscoveryBootstrapMessage.Greeting(_total, [_self, .. _peers], isAnswer) { IsFormed = true }
        : new DiscoveryBootstrapMessage.Greeting(_total, _record.Decided, isAnswer);

    private void Handle(FirstNode from, DiscoveryBootstrapMessage.Greeting greeting, MonotonicTime now)
    {
        if (from != _self && !_isFound)
        {
            _view.RecordGreeting(from, greeting.Total, now);
        }

        _hasMetRunningCluster |= greeting is { IsFormed: true, Cluster.Length: > 1 };
        if (_record.Decided.IsEmpty && from != _self && greeting.IsFormed)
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
            Send(from, Greeting(isAnswer: true), now);
        }
    }

    /// <summary>
    /// Takes the next step: resolves the addresses of a decided list, or starts a ballot if this node is the proposer
    /// and nothing is missing.
    /// </summary>
    private void Advance(MonotonicTime now)
    {
        if (!_record.Decided.IsEmpty)
        {
            ResolveAddresses(now);
            return;
        }

        if (IsReadOnly)
        {
            WaitingFor = "the voting nodes to found a cluster, which a read-only node can only join";
            return;
        }

        var fresh = _view.Nodes;
        WaitingFor = _view.WaitingFor(now);
        if (WaitingFor is null && fresh[0] == _self
            && (_attempt is null
                || now.Milliseconds - _attempt.StartedAt.Milliseconds >= RetryInterval.TotalMilliseconds))
        {
            _round = Math.Max(_round, _record.Promised.Round) + 1;
            _attempt = new BallotAttempt(new Ballot(_round, _self.Name), fresh, _view.Majority, now);
            SendToAll(fresh, new DiscoveryBootstrapMessage.Prepare(_attempt.Ballot), now);
        }

        WaitingFor ??= $"{fresh[0].Name} to propose the bootstrap nodes";
    }

    /// <summary>Handles a Paxos message, as acceptor or as proposer.</summary>
    private void Vote(FirstNode from, DiscoveryBootstrapMessage message, MonotonicTime now)
    {
        switch (message)
        {
            case DiscoveryBootstrapMessage.Prepare or DiscoveryBootstrapMessage.Accept when !_view.MayVote(now):
                break;
            case DiscoveryBootstrapMessage.Prepare prepare when prepare.Ballot > _record.Promised:
                Persist(_record with { Promised = prepare.Ballot });
                Send(from, new DiscoveryBootstrapMessage.Promise(prepare.Ballot, _record.Accepted), now);
                break;
            case DiscoveryBootstrapMessage.Accept accept when accept.Proposal.Ballot >= _record.Promised:
                Persist(_record with { Promised = accept.Proposal.Ballot, Accepted = accept.Proposal });
                Send(from, new DiscoveryBootstrapMessage.Accepted(accept.Proposal.Ballot), now);
                break;
            case DiscoveryBootstrapMessage.Prepare or DiscoveryBootstrapMessage.Accept:
                Send(from, new DiscoveryBootstrapMessage.Refused(_record.Promised), now);
                break;
            case DiscoveryBootstrapMessage.Promise promise:
                if (_attempt is { } attempt && attempt.Promised(from, promise) is { } proposal)
                {
                    SendToAll(attempt.Participants, new DiscoveryBootstrapMessage.Accept(proposal), now);
                }

                break;
            case DiscoveryBootstrapMessage.Accepted accepted:
                if (_attempt?.Accepted(from, accepted) is { } chosen)
                {
                    Decide(chosen.Nodes);
                    foreach (var other in _view.Others)
                    {
                        Send(other, Greeting(isAnswer: true), now);
                    }
                }

                break;
            case DiscoveryBootstrapMessage.Refused refused:
                _round = Math.Max(_round, refused.Promised.Round);
                break;
        }
    }

    private void Decide(ImmutableArray<FirstNode> nodes)
    {
        Persist(_record with { Decided = nodes });
        Finish(nodes);
    }

    /// <summary>
    /// Finishes with a list that was decided earlier, once enough of its nodes have answered or
    /// <see cref="RediscoveryTimeout"/> has passed. Their addresses may have changed since.
    /// </summary>
    private void ResolveAddresses(MonotonicTime now)
    {
        var there = _record.Decided.Count(node => node.Name == _self.Name || _view.Find(node.Name) is not null);
        var isEnough = there > _record.Decided.Length / 2 || (IsFormed && _hasMetRunningCluster);
        if (!isEnough && now.Milliseconds - _startedAt.Milliseconds < RediscoveryTimeout.TotalMilliseconds)
        {
            WaitingFor =
                "discovery to find the nodes of "
                + $"this cluster ({string.Join(", ", _record.Decided.Select(node => node.Name))})";
            return;
        }

        // Other nodes may have joined the running cluster, or replaced the listed ones, so they are included too.
        var others = IsFormed ? _view.Others.Where(node => _record.Decided.All(first => first.Name != node.Name)) : [];
        Finish(
        [
            .. _record.Decided.Select(node => _view.Find(node.Name) ?? (node.Name == _self.Name ? _self : node)),
            .. others
        ]);
    }

    private void Finish(ImmutableArray<FirstNode> nodes)
    {
        (_isFound, WaitingFor, _attempt) = (true, null, null);
        _effects.Enqueue(new DiscoveryBootstrapEffect.Found(nodes));
    }

    private void Persist(DiscoveryBootstrapRecord record)
    {
        _record = record;
        _effects.Enqueue(new DiscoveryBootstrapEffect.Keep(record));
    }

    private void SendToAll(ImmutableArray<FirstNode> nodes, DiscoveryBootstrapMessage message, MonotonicTime now)
    {
        foreach (var node in nodes)
        {
            Send(node, message, now);
        }
    }

    // A message to this node itself is handled at once, so that its own vote follows the same rules as any other.
    private void Send(FirstNode to, DiscoveryBootstrapMessage message, MonotonicTime now)
    {
        if (to != _self)
        {
            _effects.Enqueue(new DiscoveryBootstrapEffect.Send(to.Address, message));
        }
        else if (_record.Decided.IsEmpty)
        {
            Vote(_self, message, now);
        }
    }
}
