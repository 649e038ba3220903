using ShardedKv.Core.Configurations;
using ShardedKv.Core.Status;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Deployments;

/// <summary>Decides whether a temporary node has more data than it could hand over in its time.</summary>
/// <remarks>It remembers the nodes' rates, so that a node which misses one round of reports does not change the
/// verdict on the others.</remarks>
internal sealed class HandOverForecast
{
    /// <summary>The rate without any measurement. Busy hosts with two cores have reached a little more.</summary>
    public const double AssumedBytesPerSecond = 10 << 20;

    private readonly Dictionary<NodeName, double> rates = [];

    /// <param name="measured">The <see cref="FetchSpeed"/> of each node that has answered and has one.</param>
    public void Update(MetaState meta, IEnumerable<(NodeName Node, double PerSecond)> measured)
    {
        foreach (var (node, perSecond) in measured)
        {
            rates[node] = perSecond;
        }

        // A read-only node takes over no replica, and may be far away.
        rates.Keys.Except(meta.VotingNodes.Keys).ToList().ForEach(node => rates.Remove(node));
    }

    /// <param name="report">Null for a lasting node, and for one that has not reported it.</param>
    /// <returns>Null if the time suffices, or if no other node votes and so none would take the data.</returns>
    public string? Warning(MetaState meta, NodeName node, HandOverReport? report)
    {
        if (report is null || meta.Placements.Values.All(group => group.Replicas.All(one => one.Node == node)))
        {
            return null;
        }

        var (rate, origin) = RateOf(node);
        var seconds = report.Bytes / rate;
        return seconds <= report.SecondsMax
            ? null
            : $"it would need about {Amount.Time(seconds)} to hand over its {Amount.Of(report.Bytes)} at "
                + $"{Amount.Of(rate)}/s ({origin}), "
                + FormattableString.Invariant($"but stops after {report.SecondsMax} s");
    }

    private (double PerSecond, string Origin) RateOf(NodeName node) =>
        rates.TryGetValue(node, out var own) ? (own, "measured on this node")
        : rates.Count > 0 ? (rates.Values.Order().ElementAt((rates.Count - 1) / 2), "measured on other nodes")
        : (AssumedBytesPerSecond, "assumed, because no node has measured a copy yet");
}

/// <summary>What a temporary node reports about its hand-over. The member names are sent as JSON.</summary>
/// <param name="Bytes">Its <see cref="HandOverSize"/>. Like a snapshot, it counts the stores' compressed files,
/// and what they have yet to flush.</param>
/// <param name="SecondsMax">Its <c>sharded-kv.node.hand-over-max</c>.</param>
internal sealed record HandOverReport(long Bytes, double SecondsMax);
