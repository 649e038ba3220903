using System.Diagnostics;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Nodes;

/// <summary>One question to all nodes for their reports; whoever asks meanwhile shares it.</summary>
internal sealed class StatusRound(IEnumerable<NodeName> asked, TimeSpan wait)
{
    private readonly HashSet<NodeName> _missing = [.. asked];
    private readonly long _begunAt = Stopwatch.GetTimestamp();

    public List<Action<ClusterStatus>> Askers { get; } = [];

    public Dictionary<NodeName, NodeReport> Reports { get; } = [];

    public bool IsComplete => _missing.Count == 0;

    public IReadOnlyCollection<NodeName> Missing => _missing;

    public TimeSpan TimeLeft => wait - Stopwatch.GetElapsedTime(_begunAt);

    /// <summary>Only read-only nodes are missing, and the round's end has been brought forward.</summary>
    public bool IsShortened { get; set; }

    public void Add(NodeName node, NodeReport report)
    {
        Reports[node] = report;
        _missing.Remove(node);
    }

    /// <summary>A node that is away answers nothing; waiting for it would slow every status page.</summary>
    public void Lost(NodeName node) => _missing.Remove(node);
}
