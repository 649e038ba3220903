using System.Globalization;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Operations;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Inspection;

/// <summary><c>skv health</c>: a verdict and an exit code for monitoring, and a line for each reason.</summary>
internal static class HealthVerb
{
    private const int DeadMembersMax = 3;

    private static NodeRequest Ready => NodeRequest.To(NodeRoutes.Ready);

    public static Command Create()
    {
        var connection = new ConnectionOptions();
        var timeout = SharedOptions.Timeout("How long to wait for the cluster's status, and then for each node.", "5s");
        var command = new Command(
            "health",
            "Check the health of the cluster. Exit codes: "
            + "0 all shards are served, all nodes are ready and all replicas are complete; 1 all shards are served, "
            + "but a node or a replica is missing, a node is stopping, one more loss would stop a group, "
            + "or a disk is full; 3 you may not monitor the cluster; "
            + "4 a shard is not served, or no node responds. A problem of a read-only node is only a warning.");
        connection.AddTo(command);
        command.Options.Add(timeout);
        command.SetAction((arguments, cancellation) =>
            RunAsync(connection.Read(arguments), DurationOption.Read("--timeout", arguments.GetValue(timeout)!), cancellation));
        return command;
    }

    private static async Task<int> RunAsync(KvClientOptions options, TimeSpan patience, CancellationToken cancellation)
    {
        using var cluster = new ClusterHttp(options);
        var reader = new StatusReader(cluster);
        if (await reader.ReadAsync(patience, cancellation).ConfigureAwait(false) is not { } first)
        {
            if (reader.IsAccessDenied)
            {
                throw new UsageException(reader.Failure, ExitCode.Refused);
            }

            await Output.LineAsync("unavailable: no node answers").ConfigureAwait(false);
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
        var heard = answers.Where(one => !isOutside || one.Second is NodeAnswer.Answered)
            .ToLookup(one => one.First.Name, one => one.Second);
        var status = views.Best;
        var nodes = status.Nodes.Where(node => !node.IsDrained).ToArray();
        var faults = nodes.ToLookup(
            node => node.IsReadOnly, node => FaultOf(status, node, heard[node.Name].FirstOrDefault()));
        var (code, text) = Verdict(
            status,
            [.. faults[false].OfType<string>()],
            faults[false].Count(),
            views.Running,
            [.. faults[true].OfType<string>()]);
        await Output.TextAsync(text).ConfigureAwait(false);
        var answered = answers.Where(one => one.Second is NodeAnswer.Answered).Select(one => one.First.Name);
        if (Outage.Help([first, .. views.Others], answered) is { } help)
        {
            await Output.LineAsync(help).ConfigureAwait(false);
        }

        // A node that has not found its cluster yet lists no nodes, not even itself.
        if (nodes.Length == 0
            && await cluster.Http.SendAsync(cluster.Nodes.First, Ready, patience, cancellation).ConfigureAwait(false)
                is NodeAnswer.Answered { IsSuccess: false } waiting)
        {
            await Output.LineAsync(waiting.Words).ConfigureAwait(false);
        }

        return (int)code;
    }

    /// <param name="faults">A line for each voting node that is not ready.</param>
    /// <param name="nodes">The number of voting nodes.</param>
    /// <param name="running">As in <see cref="Outage.Lines"/>.</param>
    /// <param name="readOnlyFaults">A line for each read-only node that is not ready.</param>
    internal static (ExitCode Code, string Text) Verdict(
        ClusterStatus status,
        IReadOnlyList<string> faults,
        int nodes,
        IReadOnlyList<string>? running = null,
        IReadOnlyList<string>? readOnlyFaults = null)
    {
        if (Outage.HasYielded(status))
        {
            string[] reasons = [$"unavailable: 0 of {nodes} nodes are ready", .. Outage.Lines(status), .. faults, ""];
            return (ExitCode.Unavailable, string.Join('\n', reasons));
        }

        var leaderless = string.Join(", ", Serving.Leaderless(status));
        var incomplete = string.Join(", ", Serving.Incomplete(status).Concat(
            status.Recovery?.ShortGroups.Select(group => $"g{group} has too few replicas") ?? []));
        var wiped = status.Recovery is { LostNodes.IsEmpty: false } ? "other node" : "node";
        var full = Serving.FullDisks(status).ToArray();
        var (code, word) = !Serving.IsWhole(status) ? (ExitCode.Unavailable, "unavailable")
            : full.Length > 0 || faults.Count > 0 || leaderless.Length > 0 || incomplete.Length > 0
                || Outage.Missing(status).Intersect(running ?? []).Any()
                || status.Recovery is not null || status.RedundancyWarning is not null ? (ExitCode.Failed, "degraded")
            : (ExitCode.Ok, "healthy");
        var readOnly = ReadOnlyHealth.Nodes(status).Count();
        var readOnlyReady = readOnly - (readOnlyFaults?.Count ?? 0);
        string[] lines =
        [
            $"{word}: {Serving.Count(status)} of {status.Shards.Length} shards are served, "
                + $"{nodes - faults.Count} of {nodes} nodes are ready"
                + (readOnly == 0 ? "" : $", {readOnlyReady} of {readOnly} read-only nodes are ready"),
            .. Outage.Lines(status, running),
            .. Serving.Frozen(status),
            .. leaderless.Length > 0 ? [$"without a leader: {leaderless}"] : Array.Empty<string>(),
            .. incomplete.Length > 0
                ? [$"do not wipe any {wiped} until the cluster is healthy: {incomplete}"]
                : Array.Empty<string>(),
            .. status.RedundancyWarning is { } warning
                ? [$"do not stop another node: {warning}"]
                : Array.Empty<string>(),
            .. full,
            .. faults,
            .. StatusTable.Pending(status),
            .. (readOnlyFaults ?? []).Select(ReadOnlyHealth.Line),
            .. ReadOnlyHealth.Warnings(status),
            .. StatusTable.Links(status),
            .. status.Nodes.Where(node => node.Detour is not null).Select(node => $"{node.Name} {node.Detour}"),
            .. status.Nodes.Where(node => node.RefusesCopies)
                .Select(node => $"warning: {node.Name}: a copy of a group did not fit on its disk; see its log"),
            .. status.Nodes.Where(node => node.CertificateWarning is not null)
                .Select(node => $"warning: {node.Name}: {node.CertificateWarning}"),
            .. status.Nodes.Select(node => node.BackupWarning).OfType<string>().Take(1)
                .Select(warning => $"warning: {warning}"),
            .. status.Nodes.Where(node => node.SecurityWarning is not null)
                .GroupBy(node => node.SecurityWarning, node => node.Name)
                .Select(names => $"warning: {string.Join(", ", names)}: {names.Key}"),
            .. (status.DeadMembers ?? []).Take(DeadMembersMax).Select(dead => string.Create(
                CultureInfo.InvariantCulture,
                $"note: {dead.Address} was declared dead at {dead.At.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC, because {dead.Reason}")),
        ];
        return (code, string.Join('\n', lines) + '\n');
    }

    /// <returns>Null: it has no address that may be asked.</returns>
    private static async Task<NodeAnswer?> AskAsync(
        ClusterHttp cluster, NodeRow node, TimeSpan patience, CancellationToken cancellation) =>
        OtherViews.AddressOf(cluster, node) is { } address
            ? await cluster.Http.SendAsync(address, Ready, patience, cancellation).ConfigureAwait(false)
            : null;

    /// <param name="answer">To the question whether it is ready; null if it cannot be asked from here.</param>
    /// <returns>Null: it is ready, or cannot be asked and the others know of no fault.</returns>
    private static string? FaultOf(ClusterStatus status, NodeRow node, NodeAnswer? answer) => answer switch
    {
        _ when node.IsReadOnly && (answer is null || !node.Reachable) => ReadOnlyHealth.FaultOf(status, node),
        NodeAnswer.Answered { IsSuccess: true } => null,
        not null => $"{node.Name}: {answer.Words}",
        _ when !node.Reachable => $"{node.Name}: {Outage.NotReachable(status)}",
        _ when node.IsStopping => $"{node.Name}: it is stopping",
        _ => node.Fault is { } fault ? $"{node.Name}: {fault}" : null,
    };
}
