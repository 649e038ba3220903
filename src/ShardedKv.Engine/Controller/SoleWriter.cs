using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Controller;

/// <summary>Finds the node whose persistent actors make nearly all of the cluster's writes, as in an application with
/// one active host or a singleton.</summary>
/// <remarks>That node had best lead the groups. Its writes then save the trip to a leader, and its entries for all
/// groups share one sync on each node and one message to each. Other writers do not count, because an HTTP client
/// sends to the leaders, and would keep them wherever they are.</remarks>
internal sealed class SoleWriter
{
    private const double WritesPerSecondMin = 100;

    // The gaps between the two shares and the two times keep leaders from moving back and forth.
    private const double ShareToBegin = 0.8;
    private const double ShareToStay = 0.5;
    private const long BeginsAfterMilliseconds = 10_000;
    private const long EndsAfterMilliseconds = 30_000;

    private (NodeName? Node, MonotonicTime Since) _seen;

    /// <summary>Null if there is no such node.</summary>
    public NodeName? Node { get; private set; }

    /// <param name="reports">Of all nodes that are reachable.</param>
    public void Observe(MonotonicTime now, IReadOnlyCollection<NodeFacts> reports)
    {
        var all = reports.Sum(report => report.WriteRate);
        var busiest = reports.FirstOrDefault(report => report.EntityWriteRate
            >= Math.Max(WritesPerSecondMin, all * (report.Node == Node ? ShareToStay : ShareToBegin)))?.Node;
        _seen = _seen.Node == busiest ? _seen : (busiest, now);
        var waited = now.Milliseconds - _seen.Since.Milliseconds;
        Node = waited >= (Node is null ? BeginsAfterMilliseconds : EndsAfterMilliseconds) ? busiest : Node;
    }
}
