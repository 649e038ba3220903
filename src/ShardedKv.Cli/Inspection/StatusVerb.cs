using System.CommandLine;
using System.Text.Json;
using ShardedKv.Actors.Status;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Core.Health;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Inspection;

/// <summary><c>skv status</c>: nodes, groups and shards as one node sees them. <c>nodes</c>, <c>groups</c> and <c>shards</c> show a part of it.</summary>
internal static class StatusVerb
{
    public static Command Create() => Create(
        "status",
        "Show the nodes, the groups with their leaders, and the shards. "
        + "Exit code 4 if a shard is not served because its group has no leader or does not respond, "
        + "or because its move is stuck.",
        (views, _) => (
            StatusTable.Of(views.First, views.Running),
            Serving.IsWhole(views.First) ? ExitCode.Ok : ExitCode.Unavailable));

    public static Command Nodes() => WithWide(
        "nodes",
        "Show the nodes; --wide adds their versions and resources.",
        "Also show each node's version, uptime, free disk space and memory, and how far its replicas lag.",
        (views, isWide) => StatusTable.Nodes(views.First, views.Running)
            + (isWide ? Environment.NewLine + StatusTable.Vitals(views.First) : ""));

    public static Command Balance() => Part(
        "balance",
        "Show how load and data are spread, and what was moved and why. "
        + "The settings under sharded-kv.balance control the balancer.",
        (views, _) => BalanceTable.Of(views.First));

    public static Command Groups() => Part(
        "groups",
        "Show the replica groups. "
        + "For each group, lists its leader, configuration number and shards, and the progress of each replica. "
        + "While a node's replica is rebuilt, the node is listed twice: as leaving, and as a learner.",
        (views, _) => StatusTable.Groups(views.First));

    public static Command Shards() => WithWide(
        "shards",
        "Show every shard with its group, state and size. Sizes can be half a minute old. "
        + "A moving shard also shows the progress of its copy. "
        + "Sizes are counted before compression, and include about 27 bytes for each key, the parts of large "
        + "values, and expired keys that have not been removed yet.",
        "Also show each shard's requests per second.",
        (views, isWide) => StatusTable.Shards(views.First, isWide));

    /// <summary>The further columns need an option, because scripts read the table as it is.</summary>
    private static Command WithWide(
        string name, string description, string more, Func<OtherViews, bool, string> table)
    {
        var wide = new Option<bool>("--wide", "-w") { Description = more };
        var command = Part(name, description, (views, arguments) => table(views, arguments.GetValue(wide)));
        command.Options.Add(wide);
        return command;
    }

    /// <param name="name">Also the member of the report that --json prints.</param>
    private static Command Part(string name, string description, Func<OtherViews, ParseResult, string> table) =>
        Create(name, description, (views, arguments) => (table(Known(views, name), arguments), ExitCode.Ok));

    /// <summary>A node that has not joined yet reports no groups and shards, although there are some.</summary>
    private static OtherViews Known(OtherViews views, string part) => part == "nodes" || !views.First.Shards.IsEmpty
        ? views
        : throw new UsageException(
            $"The node does not know the cluster's {part} yet. Run 'skv health' to see why.", ExitCode.Unavailable);

    private static string Json(ReadOnlyMemory<byte> body, string name)
    {
        if (name == "status")
        {
            return ReportVerb.Whole(body);
        }

        using var report = JsonDocument.Parse(body);
        var part = report.RootElement.TryGetProperty(name, out var member) ? member.GetRawText() : "null";
        return part + Environment.NewLine;
    }

    private static Command Create(
        string name, string description, Func<OtherViews, ParseResult, (string Text, ExitCode Code)> table)
    {
        var (verb, command) = (new ReportVerb(), new Command(name, description));
        verb.AddTo(command);
        command.SetAction(async (arguments, cancellation) =>
        {
            using var cluster = verb.Connect(arguments);
            var body = await verb.GetAsync(arguments, cluster, ClusterRoutes.Status.Path, cancellation)
                .ConfigureAwait(false);
            var (status, isJson) = (StatusJson.Read(body.Span), verb.WantsJson(arguments));
            var patience = new[] { OtherViews.WaitMax, verb.Timeout(arguments) }.Min();
            var views = name is "status" or "nodes" && !isJson
                ? await OtherViews.AskAsync(cluster, status, patience, cancellation).ConfigureAwait(false)
                : new OtherViews(status, []);
            var (text, code) = table(views, arguments);
            await Output.TextAsync(isJson ? Json(body, name) : text).ConfigureAwait(false);
            if (name == "nodes" && !isJson)
            {
                // Scripts read the table, so its warnings go elsewhere.
                foreach (var warning in StatusTable.Links(status))
                {
                    await ErrorOutput.LineAsync(warning).ConfigureAwait(false);
                }
            }

            return (int)code;
        });
        return command;
    }
}
