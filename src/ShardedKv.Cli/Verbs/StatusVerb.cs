using System.Text.Json;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Inspection;
using ShardedKv.Core.Http;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Verbs;

/// <summary><c>skv status</c>: nodes, groups and shards as one node sees them. <c>nodes</c>, <c>groups</c> and <c>shards</c> show a part of it.</summary>
internal static class StatusVerb
{
    public static Command Create() => Create(
        "status",
        "Show the nodes, the groups with their leaders, and the shards. "
        + "Exit code 4 if a shard is not served because its group has no leader or does not respond.",
        status => (StatusTable.Of(status), Serving.IsWhole(status) ? ExitCode.Ok : ExitCode.Unavailable),
        json: null);

    public static Command Nodes() => Part(
        "nodes",
        "Show the nodes with their versions and health. "
        + "For each node, lists its addresses, uptime, free disk space, memory, and how far its replicas lag.",
        status => StatusTable.Nodes(status) + Environment.NewLine + StatusTable.Vitals(status));

    public static Command Balance() => Part(
        "balance",
        "Show how load and data are spread, and what was moved and why. "
        + "The settings under sharded-kv.balance control the balancer.",
        BalanceTable.Of);

    public static Command Groups() => Part(
        "groups",
        "Show the replica groups. "
        + "For each group, lists its leader, configuration number and shards, and the progress of each replica.",
        StatusTable.Groups);

    public static Command Shards() => Part(
        "shards",
        "Show every shard with its group, state and size. Sizes can be half a minute old. "
        + "A moving shard also shows the progress of its copy.",
        StatusTable.Shards);

    /// <param name="name">Also the member of the report that --json prints.</param>
    private static Command Part(string name, string description, Func<ClusterStatus, string> table) =>
        Create(name, description, status => (table(Known(status, name)), ExitCode.Ok), body =>
        {
            using var report = JsonDocument.Parse(body);
            var part = report.RootElement.TryGetProperty(name, out var member) ? member.GetRawText() : "null";
            return part + Environment.NewLine;
        });

    /// <summary>A node that has not joined yet reports no groups and shards, although there are some.</summary>
    private static ClusterStatus Known(ClusterStatus status, string part) => part == "nodes" || !status.Shards.IsEmpty
        ? status
        : throw new UsageException(
            $"The node does not know the cluster's {part} yet. Run 'skv health' to see why.", ExitCode.Unavailable);

    private static Command Create(
        string name, string description, Func<ClusterStatus, (string Text, ExitCode Code)> table, Func<ReadOnlyMemory<byte>, string>? json)
    {
        var (verb, command) = (new ReportVerb(), new Command(name, description));
        verb.AddTo(command);
        command.SetAction((arguments, cancellation) =>
            verb.RunAsync(
                arguments, ClusterRoutes.Status.Path, body => table(StatusJson.Read(body.Span)), cancellation, json));
        return command;
    }
}
