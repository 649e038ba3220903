using System.Diagnostics.Metrics;
using ShardedKv.Engine.Nodes;

namespace ShardedKv.Actors.Metrics;

/// <summary>The instruments that say whether a node is read-only, and how far such nodes are behind it.</summary>
internal static class ReadOnlyInstruments
{
    public static void Create(Meter meter, Func<bool> isReadOnly, ReadOnlyLags lags)
    {
        var node = NodeMeter.TagOf(meter);
        meter.CreateObservableGauge(
            "shardedkv.node.readonly", () => new Measurement<int>(isReadOnly() ? 1 : 0, node), "{node}",
            "1 if this node is read-only, otherwise 0");
        meter.CreateObservableGauge(
            "shardedkv.readonly.lag", () => Measure(lag => lag.Milliseconds / 1000.0), "s",
            "Age of the oldest write that the given read-only node lacks, in the groups that this node leads");
        meter.CreateObservableGauge(
            "shardedkv.readonly.lag.entries", () => Measure(lag => lag.Entries), "{entry}",
            "Most log entries that the given read-only node lacks in one of the groups that this node leads");

        IEnumerable<Measurement<double>> Measure(Func<ReadOnlyLag, double> value) =>
            lags.Current.Select(lag => new Measurement<double>(value(lag), new("peer", lag.Node), node));
    }
}
