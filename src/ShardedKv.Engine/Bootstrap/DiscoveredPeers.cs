using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Tracks the peers that a node sees during discovery bootstrap, and decides whether it has seen enough to vote or to
/// propose.
/// </summary>
/// <param name="total">The maximum number of nodes at the cluster's first start.</param>
internal sealed class DiscoveredPeers(FirstNode self, int total, MonotonicTime now)
{
    public const string FirstDiscoveryResult = "the first result of node discovery";

    // Limits memory use. Further nodes are ignored, because this many are enough to go on with.
    private const int HeardMax = 1_024;

    private readonly SortedDictionary<NodeName, Heard> _heard = [];
    private readonly Dictionary<string, Heard> _readOnly = [];
    private MonotonicTime _changed = now;
    private Heard? _namesake;

    /// <summary>The <c>host:port</c> addresses that discovery returned last. Empty before its first result.</summary>
    public ImmutableArray<string> Contacts { get; private set; } = [];

    /// <summary>The contacts that have not answered. Any of them could know of an existing cluster.</summary>
    public IEnumerable<string> Unanswered => Contacts
        .Where(address => address != self.Address && _heard.Values.All(heard => heard.Node.Address != address))
        .Where(address => !_readOnly.ContainsKey(address));

    /// <summary>The other nodes that have sent a greeting recently, sorted by name.</summary>
    public IEnumerable<FirstNode> Others => _heard.Values.Select(heard => heard.Node);

    /// <summary>This node and the others, in the order of their names.</summary>
    public ImmutableArray<FirstNode> Nodes => [.. Others.Append(self).OrderBy(node => node.Name)];

    /// <summary>The quorum size. It grows if more nodes are seen than the settings expect.</summary>
    public int Majority => (Math.Max(total, _heard.Count + 1) / 2) + 1;

    /// <returns>Null if the node has not sent a greeting recently.</returns>
    public FirstNode? Find(NodeName name) => _heard.GetValueOrDefault(name)?.Node;

    /// <summary>
    /// Stores the result of discovery. The timeout for answers starts with the first non-empty result, however late
    /// that comes.
    /// </summary>
    public void SetContacts(ImmutableArray<string> contacts, MonotonicTime now)
    {
        _changed = Contacts.IsEmpty ? now : _changed;
        Contacts = contacts;
    }

    /// <summary>Records a greeting from a node.</summary>
    /// <param name="stated">The number of nodes at the first start, according to that node's settings.</param>
    public void RecordGreeting(FirstNode node, int stated, MonotonicTime now)
    {
        var isKnown = _heard.TryGetValue(node.Name, out var known);
        if (isKnown || _heard.Count < HeardMax)
        {
            _changed = isKnown && known!.Node == node ? _changed : now;
            _heard[node.Name] = new Heard(node, now, stated);
        }
    }

    /// <summary>
    /// Records a read-only node that knows of no cluster. It counts as having answered, but not towards the quorum.
    /// </summary>
    public void RecordReadOnly(FirstNode node, MonotonicTime now)
    {
        if (_readOnly.Count < HeardMax || _readOnly.ContainsKey(node.Address))
        {
            _readOnly[node.Address] = new Heard(node, now, 0);
        }
    }

    /// <summary>Records that another node uses this node's name.</summary>
    public void RecordDuplicateName(FirstNode node, MonotonicTime now) => _namesake = new Heard(node, now, 0);

    /// <summary>Forgets the nodes that have been silent for longer than
    /// <see cref="DiscoveryBootstrap.SilenceMax"/>.</summary>
    public void ExpireSilent(MonotonicTime now)
    {
        foreach (var silent in _heard.Values.Where(heard => IsSilent(heard, now))
            .Select(heard => heard.Node.Name).ToList())
        {
            _heard.Remove(silent);
            _changed = now;
        }

        foreach (var silent in _readOnly.Values.Where(heard => IsSilent(heard, now)).ToList())
        {
            _readOnly.Remove(silent.Node.Address);
        }
    }

    /// <summary>
    /// Returns whether this node may vote: it sees no configuration error, and every contact has answered or timed out.
    /// Its vote then implies that no node that it reaches knows of a cluster.
    /// </summary>
    public bool MayVote(MonotonicTime now) =>
        ConfigurationError(now) is null && !Contacts.IsEmpty && (FirstUnanswered() is null || IsQuiet(now));

    /// <returns>What a proposal still has to wait for, as text for the operator, or null if nothing is
    /// missing.</returns>
    public string? WaitingFor(MonotonicTime now)
    {
        if (ConfigurationError(now) is { } mistake)
        {
            return mistake;
        }

        if (Contacts.IsEmpty)
        {
            return FirstDiscoveryResult;
        }

        var nodes = Nodes;
        var found = $"found {string.Join(", ", nodes.Select(node => node.Name))}";
        return nodes.Length < Majority
            ? $"more nodes: {found}, but a cluster of {total} needs at least {Majority} to start"
            : IsQuiet(now) ? null
            : FirstUnanswered() is { } silent
                ? $"an answer from {silent} for up to {DiscoveryBootstrap.QuietPeriod.TotalSeconds:0} s: {found}"
            : nodes.Length < total
                ? $"all {total} nodes for up to {DiscoveryBootstrap.QuietPeriod.TotalSeconds:0} s: {found}"
            : null;
    }

    private static bool IsSilent(Heard heard, MonotonicTime now) =>
        now.Milliseconds - heard.At.Milliseconds > DiscoveryBootstrap.SilenceMax.TotalMilliseconds;

    private string? ConfigurationError(MonotonicTime now) =>
        _namesake is { } other && !IsSilent(other, now)
            ? $"an operator: another node at {other.Node.Address} is also named {self.Name}; "
                + "give each node its own name and data directory"
        : _heard.Values.FirstOrDefault(heard => heard.Total != total) is { } odd
            ? $"an operator: {odd.Node.Name} is set to expect {odd.Total} nodes, but this node expects {total}; "
                + "set the same number on all nodes"
        : null;

    private bool IsQuiet(MonotonicTime now) =>
        now.Milliseconds - _changed.Milliseconds >= DiscoveryBootstrap.QuietPeriod.TotalMilliseconds;

    private string? FirstUnanswered() => Unanswered.FirstOrDefault();

    /// <summary>The last message from a node, with the time of its arrival.</summary>
    /// <param name="Total">The number of nodes that its settings expect.</param>
    private sealed record Heard(FirstNode Node, MonotonicTime At, int Total);
}
