using System.Text.Json;
using ShardedKv.Actors.Status;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Verbs;

/// <summary><c>skv status</c>: nodes, groups and shards as one node sees them. <c>nodes</c>, <c>groups</c> and <c>shards</c> show a part of it.</summary>
internal static class StatusVerb
{
    public static Command Create() => Create(
        "status",
        "Show nodes, groups with their leaders, and shards. Exit code 4 when a shard is not served: its group has no leader, or does not answer.",
        status => (StatusTable.Of(status), Serving.IsWhole(status) ? ExitCode.Ok : ExitCode.Unavailable),
        json: null);

    public static Command Nodes() => Part("nodes", "Show the nodes with their addresses, and whether they answer.", StatusTable.Nodes);

    public static Command Groups() => Part("groups", "Show the groups of replicas: leader, shard map, shards, and how far each replica is.", StatusTable.Groups);

    public static Command Shards() => Part(
        "shards", "Show every shard: the group that has it, whether it is served, its size as of the last half minute, and how far a copy of it has come.", StatusTable.Shards);

    /// <param name="name">Also the member of the report that --json prints.</param>
    private static Command Part(string name, string description, Func<ClusterStatus, string> table) =>
        Create(name, description, status => (table(Known(status, name)), ExitCode.Ok), body =>
        {
            using var report = JsonDocument.Parse(body);
            return report.RootElement.GetProperty(name).GetRawText() + Environment.NewLine;
        });

    /// <summary>A node that has not joined yet reports no groups and shards, although there are some.</summary>
    private static ClusterStatus Known(ClusterStatus status, string part) => part == "nodes" || !status.Shards.IsEmpty
        ? status
        : throw new UsageException(
            $"The node does not know the cluster's {part} yet. 'skv health' says why.", ExitCode.Unavailable);

    private static Command Create(
        string name, string description, Func<ClusterStatus, (string Text, ExitCode Code)> table, Func<ReadOnlyMemory<byte>, string>? json)
    {
        var (verb, command) = (new ReportVerb(), new Command(name, description));
        verb.AddTo(command);
        command.SetAction((arguments, cancellation) =>
            verb.RunAsync(arguments, "/v1/status", body => table(StatusJson.Read(body.Span)), cancellation, json));
        return command;
    }
}
