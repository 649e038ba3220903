using System.CommandLine;
using System.Text.Json;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Operations;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Core.Health;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Inspection;

/// <summary><c>skv health</c>: a verdict and an exit code for monitoring, and a line for each reason.</summary>
internal static class HealthVerb
{
    private static NodeRequest Ready => NodeRequest.To(NodeRoutes.Ready);

    public static Command Create()
    {
        var connection = new ConnectionOptions();
        var timeout = SharedOptions.Timeout("How long to wait for the cluster's status, and then for each node.", "5s");
        var json = new Option<bool>("--json") { Description = "Print the verdict and the findings, with their codes." };
        var command = new Command(
            "health",
            "Check the health of the cluster. Exit codes: "
            + "0 all shards are served, all nodes are ready and all replicas are complete; 1 all shards are served, "
            + "but a node or a replica is missing, a node is stopping, one more loss would stop a group, "
            + "or a disk is full; 3 you may not monitor the cluster; "
            + "4 a shard is not served, or no node responds. A problem of a read-only node is only a warning.");
        connection.AddTo(command);
        command.Options.Add(timeout);
        command.Options.Add(json);
        command.SetAction((arguments, cancellation) => RunAsync(
            connection.Read(arguments), DurationOption.Read("--timeout", arguments.GetValue(timeout)!),
            arguments.GetValue(json), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(
        KvClientOptions options, TimeSpan patience, bool asJson, CancellationToken cancellation)
    {
        using var cluster = new ClusterHttp(options);
        var reader = new StatusReader(cluster);
        if (await reader.ReadAsync(patience, cancellation).ConfigureAwait(false) is not { } first)
        {
            if (reader.IsAccessDenied)
            {
                throw new UsageException(reader.Failure, ExitCode.Refused);
            }

            await Output.LineAsync(asJson ? JsonOf(HealthEvaluator.Silence) : "unavailable: no node answers")
                .ConfigureAwait(false);
            await ErrorOutput.LineAsync(reader.Failure).ConfigureAwait(false);
            return (int)ExitCode.Unavailable;
        }

        // A drained node is of the cluster no more: that it is not ready is as it should be.
        // An absent read-only node is not asked either, because its silence would hold up the verdict.
        var asked = first.Nodes.Where(node => !node.IsDrained && (node.Reachable || !node.IsReadOnly)).ToArray();
        var asking = Task.WhenAll(asked.Select(node => AskAsync(cluster, node, patience, cancellation)));
        var views = await OtherViews.AskAsync(cluster, first, patience, cancellation).ConfigureAwait(false);
        var answers = asked.Zip(await asking.ConfigureAwait(false)).ToList();

        // The node that has just answered is not at the address that it announces, such as behind a port-forward. Then
        // the other nodes' silence says nothing about them.
        var isOutside = answers
            .Exists(one => one is { First.Self: true, Second: NodeAnswer.Unreachable or NodeAnswer.Lost });
        var probes = new HealthProbes
        {
            Readiness = answers.Where(one => one.Second is NodeAnswer.Answered || (one.Second is not null && !isOutside))
                .ToDictionary(one => one.First.Name, one => ObstacleIn(one.Second!)),
            Running = views.Running,

            // A node that has not found its cluster yet lists no nodes, not even itself.
            Waiting = views.Best.Nodes.All(node => node.IsDrained)
                && await cluster.Http.SendAsync(cluster.Nodes.First, Ready, patience, cancellation)
                    .ConfigureAwait(false) is NodeAnswer.Answered waiting
                    ? ObstacleIn(waiting)
                    : null,
        };
        var now = TimeProvider.System.GetUtcNow();
        var (code, text) = Report(views.Best, probes, now);
        if (asJson)
        {
            await Output.LineAsync(JsonOf(HealthEvaluator.Of(views.Best, probes, now))).ConfigureAwait(false);
            return (int)code;
        }

        await Output.TextAsync(text).ConfigureAwait(false);
        var answered = answers.Where(one => one.Second is NodeAnswer.Answered).Select(one => one.First.Name);
        if (Outage.Help([first, .. views.Others], answered) is { } help)
        {
            await Output.LineAsync(help).ConfigureAwait(false);
        }

        return (int)code;
    }

    internal static (ExitCode Code, string Text) Report(
        ClusterStatus status, HealthProbes? probes = null, DateTimeOffset? now = null)
    {
        var health = HealthEvaluator.Of(status, probes, now);
        var code = health.Verdict switch
        {
            HealthWords.Healthy => ExitCode.Ok,
            HealthWords.Degraded => ExitCode.Failed,
            _ => ExitCode.Unavailable,
        };
        var findings = health.Findings.Select(finding => MessageText.Cell(
            finding.Severity is HealthWords.Unavailable or HealthWords.Degraded
                ? $"{finding}"
                : $"{finding.Severity}: {finding}"));
        string[] lines = [$"{health.Verdict}: {health.Summary}", .. findings, .. StatusTable.Pending(status), ""];
        return (code, string.Join('\n', lines));
    }

    private static string JsonOf(ClusterHealth health) =>
        JsonSerializer.Serialize(health, StatusJsonContext.Default.ClusterHealth);

    /// <returns>Null: it has no address that may be asked.</returns>
    private static async Task<NodeAnswer?> AskAsync(
        ClusterHttp cluster, NodeRow node, TimeSpan patience, CancellationToken cancellation) =>
        OtherViews.AddressOf(cluster, node) is { } address
            ? await cluster.Http.SendAsync(address, Ready, patience, cancellation).ConfigureAwait(false)
            : null;

    /// <returns>Null if the node has answered that it is ready.</returns>
    private static string? ObstacleIn(NodeAnswer answer) =>
        answer is NodeAnswer.Answered { IsSuccess: true } ? null : answer.Words;
}
