using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Balancing;

/// <summary>Describes one move that makes the cluster's load or data more even.</summary>
/// <param name="Reason">A sentence for operators that says what moves and why.</param>
internal abstract record BalanceMove(string Reason)
{
    /// <summary>Transfers a group's leadership to another replica.</summary>
    public sealed record OfLeader(GroupWeight Group, ReplicaPlacement To, string Reason) : BalanceMove(Reason);

    /// <summary>Moves shards to another group.</summary>
    public sealed record OfShards(ImmutableArray<ShardId> Shards, GroupId To, string Reason) : BalanceMove(Reason);
}

/// <summary>Chooses the next move. Each one lowers the share of the node that has the most, without raising another's
/// as high, so moves come to an end.</summary>
/// <param name="mayLeadElsewhere">Whether a group's leader may be moved now.</param>
/// <param name="mayMove">Whether a shard may be moved now.</param>
internal sealed class BalancePlans(
    ClusterWeights cluster, BalanceSettings settings, Func<GroupId, bool> mayLeadElsewhere, Func<ShardId, bool> mayMove)
{
    /// <summary>The most shards in one move. <see cref="BytesMax"/> limits their total size, but the first shard is
    /// always allowed.</summary>
    public const int ShardsMax = 256;
    public const long BytesMax = 1L << 30;

    /// <summary>A move for load must take this fraction of the threshold off the busiest node to be worth its
    /// cost.</summary>
    private const double GainMin = 0.4;

    /// <summary>Only this many of the fullest node's groups are compared with all the others.</summary>
    private const int SourcesMax = 8;

    private NodeShares Load => cluster.Load;

    private double LoadGainMin => GainMin * settings.Threshold * Load[Load.Top] / (1 + settings.Threshold);

    /// <summary>Chooses a move that lowers the busiest node's load. It prefers moving a leader, which copies no
    /// data.</summary>
    /// <returns>Null if no move would help.</returns>
    public BalanceMove? ForLoad() => (BalanceMove?)LeaderForLoad() ?? ShardsForLoad();

    /// <summary>Chooses shards to move off the node that stores the most bytes.</summary>
    /// <returns>Null if no move would help.</returns>
    public BalanceMove? ForSize()
    {
        var (size, top) = (cluster.Size, cluster.Size.Top);
        var sources = cluster.Groups.Where(group => group.Nodes.Contains(top)).OrderByDescending(group => group.Bytes);
        var pairs =
            from source in sources.Take(SourcesMax)
            from target in cluster.Groups
            where target.TakesShards && !target.Nodes.Contains(top) && target.Nodes.Except(source.Nodes).Any()
            let gap = size[top] - target.Nodes.Except(source.Nodes).Max(node => size[node])
            orderby gap descending
            select (source, target, gap);
        foreach (var (source, target, gap) in pairs)
        {
            var wanted = Math.Min(gap / 2, size[top] - size.Mean);
            var room = Load.Total < settings.RequestsMin || source.Leader == target.Leader
                ? double.MaxValue
                : Math.Max(Load.Limit(settings.Goal) - Load[target.Leader], Load.Mean * settings.Goal / 4);
            var shards = Pick(source.Shards, shard => shard.Bytes, wanted, gap, room);
            if (shards.Sum(shard => shard.Bytes) >= settings.BytesMin / 4)
            {
                return Move(shards, target, BalanceMessages.OfSize(size));
            }
        }

        return null;
    }

    private static BalanceMove.OfShards Move(List<ShardWeight> shards, GroupWeight target, string why)
    {
        var bytes = 0L;
        var first = shards.Take(ShardsMax)
            .TakeWhile((shard, place) => (bytes += shard.Bytes) <= BytesMax || place == 0);
        ImmutableArray<ShardId> ids = [.. first.Select(shard => shard.Shard).Order()];
        return new(ids, target.Group, $"Moving {BalanceMessages.Of(ids)} to {target.Group}, because {why}.");
    }

    private BalanceMove.OfLeader? LeaderForLoad()
    {
        var moves =
            from led in cluster.Groups
            where led.Leader == Load.Top && mayLeadElsewhere(led.Group)
            from replica in led.Candidates
            let peak = Math.Max(Load[Load.Top] - led.Rate, Load[replica.Node] + led.Rate)
            where Load[Load.Top] - peak >= LoadGainMin
            orderby peak, Load[replica.Node]
            select new BalanceMove.OfLeader(
                led,
                replica,
                $"Moving the leader of {led.Group} to {replica.Node}, because {BalanceMessages.OfLoad(Load)}.");
        return moves.FirstOrDefault();
    }

    private BalanceMove.OfShards? ShardsForLoad()
    {
        var target = cluster.Groups.Where(group => group.TakesShards && group.Leader != Load.Top)
            .OrderBy(group => Load[group.Leader]).ThenBy(group => group.Rate)
            .FirstOrDefault();
        if (target is null)
        {
            return null;
        }

        var (top, low) = (Load[Load.Top], Load[target.Leader]);
        var wanted = Math.Min((top - low) / 2, Math.Max(Load.Mean - low, 1.25 * LoadGainMin));
        var candidates = cluster.Groups.Where(group => group.Leader == Load.Top).SelectMany(group => group.Shards);
        var shards = Pick(candidates, shard => shard.Rate, wanted, top - low - LoadGainMin, rateMax: double.MaxValue);
        return shards.Sum(shard => shard.Rate) >= LoadGainMin
            ? Move(shards, target, BalanceMessages.OfLoad(Load))
            : null;
    }

    /// <summary>Picks the heaviest shards that together come near the wanted weight, so that few have to
    /// move.</summary>
    /// <param name="limit">Their total weight stays below this.</param>
    /// <param name="rateMax">Their total requests per second stay below this.</param>
    private List<ShardWeight> Pick(
        IEnumerable<ShardWeight> shards, Func<ShardWeight, double> weight, double wanted, double limit, double rateMax)
    {
        List<ShardWeight> picked = [];
        var (sum, rate) = (0.0, 0.0);
        foreach (var shard in shards.Where(one => weight(one) > 0 && mayMove(one.Shard)).OrderByDescending(weight))
        {
            // Once most of the weight is found, further light shards are not worth copying.
            var isWorthIt = sum < 0.9 * wanted && sum + (weight(shard) / 2) <= wanted;
            if (isWorthIt && sum + weight(shard) < limit && rate + shard.Rate < rateMax)
            {
                picked.Add(shard);
                (sum, rate) = (sum + weight(shard), rate + shard.Rate);
            }
        }

        return picked;
    }
}
