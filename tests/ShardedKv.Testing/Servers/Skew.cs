using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;

namespace ShardedKv.Testing.Servers;

/// <summary>A load of which one node leads four fifths.</summary>
public static class Skew
{
    /// <summary>Keys to go through in turn. Four of every five are in shards that the first data group's leader leads.
    /// </summary>
    public static string[] KeysFor(ClusterStatus status)
    {
        var keys = Enumerable.Range(0, 10_000).Select(number => $"skew/{number}")
            .ToLookup(key => LeaderOf(status, ShardOf(status, key)) == status.Groups[1].LeaderNode);
        var fives = keys[true].Chunk(4).Zip(keys[false], (hot, cold) => hot.Append(cold));
        return [.. fives.Take(200).SelectMany(five => five)];
    }

    /// <summary>The largest share of the requests that one node leads.</summary>
    public static double BusiestShare(ClusterStatus status)
    {
        var rates = status.Shards.GroupBy(shard => LeaderOf(status, shard))
            .Select(led => led.Sum(shard => shard.Load?.RequestsPerSecond ?? 0)).ToList();
        return rates.Max() / rates.Sum();
    }

    public static bool HasEvenLeaders(ClusterStatus status) => status.Groups.Length == 4
        && status.Groups.Skip(1).Select(group => group.LeaderNode).OfType<string>().Distinct().Count() == 3;

    private static ShardRow ShardOf(ClusterStatus status, string key) => status.Shards.First(
        shard => Key.FromText(key).RoutingKey.Value < Convert.ToInt64(shard.End, 16));

    private static string? LeaderOf(ClusterStatus status, ShardRow shard) =>
        status.Groups.First(group => group.Group == shard.Group).LeaderNode;
}
