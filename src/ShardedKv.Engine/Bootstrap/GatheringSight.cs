using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>What a node sees of the others before there is a cluster: where some may be, who has been heard, and what is missing yet.</summary>
/// <param name="total">As for a <see cref="Gathering"/>.</param>
internal sealed class GatheringSight(FirstNode self, int total, MonotonicTime now)
{
    public const string FirstLook = "the first result of node discovery";

    // More are not remembered: whoever answers is enough.
    private const int HeardMax = 1_024;

    private readonly SortedDictionary<NodeName, Heard> _heard = [];
    private readonly Dictionary<string, Heard> _readOnly = [];
    private MonotonicTime _changed = now;
    private Heard? _namesake;

    /// <summary>Where nodes may be, <c>host:port</c>; empty before the first look.</summary>
    public ImmutableArray<string> Contacts { get; private set; } = [];

    /// <summary>Where nodes may be that have not answered. They could know of a cluster.</summary>
    public IEnumerable<string> Unanswered => Contacts
        .Where(address => address != self.Address && _heard.Values.All(heard => heard.Node.Address != address))
        .Where(address => !_readOnly.ContainsKey(address));

    /// <summary>Who has been heard, in the order of their names.</summary>
    public IEnumerable<FirstNode> Others => _heard.Values.Select(heard => heard.Node);

    /// <summary>This node and the others, in the order of their names.</summary>
    public ImmutableArray<FirstNode> Nodes => [.. Others.Append(self).OrderBy(node => node.Name)];

    /// <summary>Where more are seen than were stated, more have to agree.</summary>
    public int Majority => (Math.Max(total, _heard.Count + 1) / 2) + 1;

    /// <returns>Null: it has not been heard.</returns>
    public FirstNode? Find(NodeName name) => _heard.GetValueOrDefault(name)?.Node;

    /// <summary>The time for answers counts from the first result of discovery, however late that comes.</summary>
    public void See(ImmutableArray<string> contacts, MonotonicTime now)
    {
        _changed = Contacts.IsEmpty ? now : _changed;
        Contacts = contacts;
    }

    /// <param name="stated">The nodes that there are at the first start, as this one's settings have it.</param>
    public void Hear(FirstNode node, int stated, MonotonicTime now)
    {
        var isKnown = _heard.TryGetValue(node.Name, out var known);
        if (isKnown || _heard.Count < HeardMax)
        {
            _changed = isKnown && known!.Node == node ? _changed : now;
            _heard[node.Name] = new Heard(node, now, stated);
        }
    }

    /// <summary>A read-only node knows of no cluster. It has answered, but is not counted.</summary>
    public void HearReadOnly(FirstNode node, MonotonicTime now)
    {
        if (_readOnly.Count < HeardMax || _readOnly.ContainsKey(node.Address))
        {
            _readOnly[node.Address] = new Heard(node, now, 0);
        }
    }

    /// <summary>Another node has this one's name.</summary>
    public void HearNamesake(FirstNode node, MonotonicTime now) => _namesake = new Heard(node, now, 0);

    /// <summary>Forgets who has been silent for too long.</summary>
    public void Forget(MonotonicTime now)
    {
        foreach (var silent in _heard.Values.Where(heard => IsSilent(heard, now)).Select(heard => heard.Node.Name).ToList())
        {
            _heard.Remove(silent);
            _changed = now;
        }

        foreach (var silent in _readOnly.Values.Where(heard => IsSilent(heard, now)).ToList())
        {
            _readOnly.Remove(silent.Node.Address);
        }
    }

    /// <summary>This node has asked around, so that its vote says that nobody whom it sees knows of a cluster.</summary>
    public bool MayVote(MonotonicTime now) => Mistake(now) is null && !Contacts.IsEmpty && (Silent() is null || IsQuiet(now));

    /// <returns>What a list of first nodes has to wait for, in words for an operator. Null: nothing.</returns>
    public string? Missing(MonotonicTime now)
    {
        if (Mistake(now) is { } mistake)
        {
            return mistake;
        }

        if (Contacts.IsEmpty)
        {
            return FirstLook;
        }

        var nodes = Nodes;
        var found = $"found {string.Join(", ", nodes.Select(node => node.Name))}";
        return nodes.Length < Majority
            ? $"more nodes: {found}, but a cluster of {total} needs at least {Majority} to start"
            : IsQuiet(now) ? null
            : Silent() is { } silent ? $"an answer from {silent} for up to {Gathering.Margin.TotalSeconds:0} s: {found}"
            : nodes.Length < total ? $"all {total} nodes for up to {Gathering.Margin.TotalSeconds:0} s: {found}"
            : null;
    }

    private static bool IsSilent(Heard heard, MonotonicTime now) => now.Milliseconds - heard.At.Milliseconds > Gathering.SilenceMax.TotalMilliseconds;

    private string? Mistake(MonotonicTime now) =>
        _namesake is { } other && !IsSilent(other, now)
            ? $"an operator: another node at {other.Node.Address} is also named {self.Name}; "
                + "give each node its own name and data directory"
        : _heard.Values.FirstOrDefault(heard => heard.Total != total) is { } odd
            ? $"an operator: {odd.Node.Name} is set to expect {odd.Total} nodes, but this node expects {total}; "
                + "set the same number on all nodes"
        : null;

    private bool IsQuiet(MonotonicTime now) => now.Milliseconds - _changed.Milliseconds >= Gathering.Margin.TotalMilliseconds;

    private string? Silent() => Unanswered.FirstOrDefault();

    /// <param name="Total">As the node states it.</param>
    private sealed record Heard(FirstNode Node, MonotonicTime At, int Total);
}
