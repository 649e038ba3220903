using System.Collections.Immutable;
using System.Globalization;
using ShardedKv.Core.Keys;

namespace ShardedKv.Engine.Balancing;

/// <summary>Formats the phrases with which the balancer explains its moves to operators.</summary>
internal static class BalanceMessages
{
    private const int ShardsNamedMax = 12;

    public static string OfLoad(NodeShares load) => string.Create(
        CultureInfo.InvariantCulture,
        $"{load.Top} leads {load[load.Top]:n0} requests/s and the average node {load.Mean:n0}");

    public static string OfSize(NodeShares size) => string.Create(
        CultureInfo.InvariantCulture,
        $"{size.Top} stores {size[size.Top] / (1 << 20):n0} MiB and the average node {size.Mean / (1 << 20):n0} MiB");

    public static string Of(ImmutableArray<ShardId> shards) =>
        (shards.Length == 1 ? "shard " : "shards ") + string.Join(", ", shards.Take(ShardsNamedMax))
        + (shards.Length > ShardsNamedMax ? $" and {shards.Length - ShardsNamedMax} more" : "");
}
