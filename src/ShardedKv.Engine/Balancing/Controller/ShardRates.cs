using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Controller;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Balancing;

/// <summary>Keeps an exponential moving average of each shard's requests per second, from the nodes' reports.</summary>
/// <remarks>A shard's rate does not depend on where it is, so the effect of a move is known without waiting for new
/// reports.</remarks>
internal sealed class ShardRates
{
    /// <summary>A report's weight falls to about a third in this time.</summary>
    private const double MemoryMilliseconds = 8_000;

    private readonly Dictionary<ShardId, double> rates = [];
    private MonotonicTime? updatedAt;

    public double Of(ShardId shard) => rates.GetValueOrDefault(shard);

    /// <summary>Updates the averages. Requests that are not reported for a particular shard are spread evenly over all
    /// shards.</summary>
    /// <param name="reports">The newest report of each reachable node.</param>
    public void Update(MonotonicTime now, Configuration shards, IEnumerable<NodeFacts> reports)
    {
        var (reported, others) = (new Dictionary<ShardId, double>(), 0.0);
        foreach (var report in reports)
        {
            others += report.OtherRequestRate;
            foreach (var (shard, rate) in report.ShardRates)
            {
                reported[shard] = reported.GetValueOrDefault(shard) + rate;
            }
        }

        var weight = updatedAt is { } then
            ? 1 - Math.Exp((then.Milliseconds - now.Milliseconds) / MemoryMilliseconds)
            : 1;
        updatedAt = now;
        foreach (var shard in shards.Shards.Select(assignment => assignment.Shard))
        {
            var rate = reported.GetValueOrDefault(shard) + (others / shards.Shards.Length);
            rates[shard] = Of(shard) + (weight * (rate - Of(shard)));
        }
    }
}
