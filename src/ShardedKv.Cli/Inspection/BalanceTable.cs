using System.Globalization;
using System.Text;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Terminal;

namespace ShardedKv.Cli.Inspection;

/// <summary>What <c>skv balance</c> prints.</summary>
internal static class BalanceTable
{
    public static string Of(ClusterStatus status)
    {
        var leaders = status.Groups.ToDictionary(group => group.Group, group => group.LeaderNode);
        var nodes = TextTable.Of(
            ["NODE", "LEADS", "REQUESTS/S", "DATA"],
            status.Nodes.Select(node =>
            {
                var led = status.Shards.Where(shard => leaders.GetValueOrDefault(shard.Group) == node.Name).ToList();
                var held = status.Groups.Where(group => group.Replicas.Any(replica => replica.Node == node.Name))
                    .Select(group => group.Group).ToHashSet();
                return new[]
                {
                    node.Name,
                    $"{led.Count} {(led.Count == 1 ? "shard" : "shards")}",
                    Cells.Number(led.Sum(shard => shard.Load?.RequestsPerSecond ?? 0)),
                    Cells.Size(status.Shards.Where(shard => held.Contains(shard.Group)).Sum(shard => shard.Bytes)),
                };
            }));
        var text = new StringBuilder()
            .AppendLine(status.Balance?.State ?? "The leader of the meta group has not reported on balancing.")
            .AppendLine().Append(nodes).AppendLine(status.Balance?.Moves.Count > 0 ? "" : "\nNo recent moves.");
        foreach (var move in status.Balance?.Moves ?? [])
        {
            var time = move.At?.UtcDateTime.ToString("u", CultureInfo.InvariantCulture) ?? "(time unknown)";
            text.AppendLine(CultureInfo.InvariantCulture, $"{time,-20}  {move.Reason}");
        }

        return text.ToString();
    }
}
