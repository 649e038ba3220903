using System.CommandLine;
using System.Text.Json;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Operations;

/// <summary><c>skv raise-level</c>: makes an upgrade final.</summary>
internal static class RaiseLevelVerb
{
    public static Command Create()
    {
        var connection = new ConnectionOptions();
        var timeout = SharedOptions.Timeout("How long to wait for a node's answer.", "40s");
        var command = new Command(
            "raise-level",
            "Raise the cluster's feature level now, instead of after sharded-kv.raise-level-after. This makes an "
            + "upgrade final: no node can go back to the previous release. Exit codes: 0 the level is in effect; "
            + "3 refused, because a node is missing or runs another version; 4 nothing was done; "
            + "5 the outcome is unknown.");
        connection.AddTo(command);
        command.Options.Add(timeout);
        command.SetAction((arguments, cancellation) => TransferVerb.RunAsync(() => RunAsync(
            connection.Read(arguments), DurationOption.Read("--timeout", arguments.GetValue(timeout)!), cancellation)));
        return command;
    }

    private static async Task<ExitCode> RunAsync(
        KvClientOptions connection, TimeSpan patience, CancellationToken cancellation)
    {
        using var cluster = new ClusterHttp(connection);
        var request = NodeRequest.To(ClusterRoutes.RaiseLevel) with { MayTakeLong = true };
        NodeAnswer? answer = null;
        foreach (var node in cluster.Nodes.Given.TakeWhile(_ => answer is null or NodeAnswer.Unreachable))
        {
            answer = await cluster.Http.SendAsync(node, request, patience, cancellation).ConfigureAwait(false);
        }

        if (answer is not NodeAnswer.Answered { IsSuccess: true } raised)
        {
            throw SingleOrder.FailureOf(answer!);
        }

        var level = JsonSerializer.Deserialize(raised.Body.Span, ContractJson.Types.FeatureLevelDocument)!.FeatureLevel;
        await Output.LineAsync($"the cluster is at feature level {level}").ConfigureAwait(false);
        return ExitCode.Ok;
    }
}
