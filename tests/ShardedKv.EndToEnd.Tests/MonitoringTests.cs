using System.Text.RegularExpressions;

namespace ShardedKv.EndToEnd.Tests;

/// <summary>The files of deploy/monitoring, as Prometheus' own programs and a running cluster see them.</summary>
public sealed partial class MonitoringTests
{
    private const string Missing = "Prometheus is needed (promtool and prometheus; Debian's package prometheus)";

    /// <summary>Queries that find nothing in a healthy cluster, by their panel, with the reason.</summary>
    private static readonly Dictionary<string, string> Empty = new()
    {
        ["Replicas down, by reason"] = "none is down",
    };

    [SkippableTheory]
    [InlineData("check rules alerts.yaml")]
    [InlineData("test rules alerts.test.yaml")]
    [InlineData("check config prometheus.yaml")]
    public async Task Promtool_finds_nothing_to_say_against(string command)
    {
        Skip.IfNot(Prometheus.IsInstalled, Missing);

        var (code, output) = await Prometheus.ToolAsync(DeployFiles.Monitoring, command.Split(' '));

        Assert.True(code == 0, output);
    }

    [Fact]
    public void Every_alert_has_a_test_in_which_it_fires()
    {
        var tests = File.ReadAllText(Path.Combine(DeployFiles.Monitoring, "alerts.test.yaml"));

        var alerts = Alert().Matches(DeployFiles.Alerts).Select(alert => alert.Groups[1].Value).ToArray();

        Assert.NotEmpty(alerts);
        Assert.All(alerts, alert => Assert.Contains($"{{alertname=\"{alert}\"}}", tests, StringComparison.Ordinal));
    }

    [SkippableFact]
    public async Task Every_panel_shows_what_a_cluster_under_load_does_and_the_alerts_know_its_metrics()
    {
        Skip.IfNot(Prometheus.IsInstalled, Missing);
        using var folder = new TestFolder();
        await using var cluster = await RunningCluster.StartAsync(
            folder.Sub("data"), FreePorts.Blocks(4), "--read-only-nodes", "1",
            "--set", $"sharded-kv.backup.target=\"{folder.Sub("backups")}\"");
        await using var writers = new SteadyWriters(cluster.Addresses);
        await using var prometheus = await Prometheus.StartAsync(folder.Sub("prometheus"), cluster.Addresses);

        foreach (var (panel, query) in Dashboard.Queries().Where(query => !Empty.ContainsKey(query.Panel)))
        {
            await prometheus.HasDataAsync(query, panel);
        }

        foreach (var (panel, query) in Dashboard.Queries().Where(query => Empty.ContainsKey(query.Panel)))
        {
            Assert.True(await prometheus.CountAsync(query) == 0, $"'{panel}' has data: {query}");
        }

        var known = await prometheus.NamesAsync();
        var asked = Metric().Matches(DeployFiles.Alerts).Select(metric => metric.Value).Distinct();

        // No replica is down, and this cluster has no TLS and no application.
        Assert.Equal(
            [
                "shardedkv_certificate_expiry_timestamp_seconds", "shardedkv_projection_failing",
                "shardedkv_projection_lag_seconds", "shardedkv_projection_paused", "shardedkv_reminders_failed",
                "shardedkv_reminders_overdue_seconds", "shardedkv_replicas_down",
            ],
            asked.Where(metric => !known.Contains(metric)).Order(StringComparer.Ordinal));
        Assert.Empty(await prometheus.FailedRulesAsync());
        Assert.Equal(0, await prometheus.CountAsync("ALERTS{alertstate=\"firing\"}"));
    }

    [GeneratedRegex(@"- alert: (\w+)")]
    private static partial Regex Alert();

    [GeneratedRegex(@"shardedkv_\w+")]
    private static partial Regex Metric();
}
