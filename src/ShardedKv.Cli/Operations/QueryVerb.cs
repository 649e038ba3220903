using System.CommandLine;
using System.Globalization;
using System.Text;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Core.Configurations;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Operations;

/// <summary><c>skv query</c>: which group had which shard in a configuration.</summary>
internal static class QueryVerb
{
    public static Command Create()
    {
        var verb = new ReportVerb();
        var number = new Argument<long?>("number")
        {
            Description = "The shard map's number, as printed by join, leave, move and drain. "
                + "By default the latest is shown.",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = result => WholeNumber.Read(result, "query", 0, long.MaxValue),
        };
        var read = new Option<string?>("--read")
        {
            Description = "The read tier. linearizable (the default) reads the cluster's latest state. "
                + "eventual reads the node's local copy, which also works without a quorum.",
            HelpName = "tier",
        };
        read.CompletionSources.Add("linearizable", "eventual");
        var command = new Command(
            "query",
            "Show a shard map (a 'configuration'), which assigns each shard to a group. "
            + "Exit code 1 if there is no map with that number.")
        {
            number, read,
        };
        verb.AddTo(command);
        command.SetAction((arguments, cancellation) => verb.RunAsync(
            arguments, Target(arguments.GetValue(number), arguments.GetValue(read)), body => (Table(QueryJson.Read(body.Span)), ExitCode.Ok), cancellation));
        return command;
    }

    private static string Target(long? number, string? read) => ClusterRoutes.Query.TargetWith(
        (QueryNames.Number, number?.ToString(CultureInfo.InvariantCulture)),
        (QueryNames.Read, read is null ? null : Uri.EscapeDataString(read)));

    private static string Table(QueryDocument document)
    {
        var text = new StringBuilder().AppendLine(CultureInfo.InvariantCulture, $"configuration {document.Number}");
        text.AppendLine().AppendLine($"{"SHARD",-8}{"RANGE",-24}{"GROUP",-8}NODES");
        var nodes = document.Groups.ToDictionary(group => group.Group, group => group.Nodes);
        foreach (var shard in document.Shards)
        {
            var range = $"[{shard.First:x8}, {shard.End:x8})";
            text.AppendLine($"{"s" + shard.Shard,-8}{range,-24}{"g" + shard.Group,-8}{(nodes[shard.Group].IsEmpty ? "gone" : string.Join(", ", nodes[shard.Group]))}");
        }

        return text.ToString();
    }
}
