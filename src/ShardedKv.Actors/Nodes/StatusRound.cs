using System.Diagnostics;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Nodes;

/// <summary>
/// Tracks one request to all connected nodes for their reports, and the callers that wait for the result.
/// </summary>
internal sealed class StatusRound(IEnumerable<NodeName> asked, TimeSpan wait)
{
    private readonly HashSet<NodeName> _missing = [.. asked];
    private readonly long _begunAt = Stopwatch.GetTimestamp();

    public List<Action<ClusterStatus>> Askers { get; } = [];

    public Dictionary<NodeName, NodeReport> Reports { get; } = [];

    public bool IsComplete => _missing.Count == 0;

    public IReadOnlyCollection<NodeName> Missing => _missing;

    public TimeSpan TimeLeft => wait - Stopwatch.GetElapsedTime(_begunAt);

    /// <summary>
    /// True once only read-only nodes are missing, and the shorter timeout for them has been applied.
    /// </summary>
    public bool IsShortened { get; set; }

    public void Add(NodeName node, NodeReport report)
    {
        Reports[node] = report;
        _missing.Remove(node);
    }

    /// <summary>Stops waiting for an unreachable node, which would otherwise slow down every status page.</summary>
    public void Lost(NodeName node) => _missing.Remove(node);
}
