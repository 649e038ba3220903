using System.Text.Json;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>What Grafana asks Prometheus for the dashboard.</summary>
internal static class Dashboard
{
    /// <summary>Every query with its panel's title, for all nodes, and over seconds where Grafana takes minutes.</summary>
    public static IReadOnlyList<(string Panel, string Query)> Queries()
    {
        using var dashboard = JsonDocument.Parse(File.ReadAllText(Path.Combine(DeployFiles.Monitoring, "dashboard.json")));
        return [.. dashboard.RootElement.GetProperty("panels").EnumerateArray()
            .Where(panel => panel.GetProperty("type").GetString() != "row")
            .SelectMany(panel => panel.GetProperty("targets").EnumerateArray()
                .Select(target => (panel.GetProperty("title").GetString()!, Filled(target.GetProperty("expr").GetString()!))))];
    }

    private static string Filled(string query) => query
        .Replace("$__rate_interval", "5s", StringComparison.Ordinal)
        .Replace("$node", ".*", StringComparison.Ordinal);
}
