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
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Operations;

/// <summary><c>skv keep</c>: chooses which of two histories goes on.</summary>
internal static class KeepVerb
{
    public static Command Create()
    {
        var connection = new ConnectionOptions();
        var timeout = SharedOptions.Timeout("How long to wait for each node's answer.", "20s");
        var history = new Argument<string>("history") { Description = "Its name, as 'skv health' shows it." };
        var command = new Command(
            "keep",
            "Choose which of two histories of the data goes on. Give --address a node of each; they are told in that "
            + "order. The chosen history serves, even if it had stopped. The other stops, and keeps its data, so you "
            + "can reverse the choice. Exit codes: 0 all given nodes were told; 3 a node refused, and those after it "
            + "were not told; 4 or 5 the same if it did not answer.");
        command.Arguments.Add(history);
        connection.AddTo(command);
        command.Options.Add(timeout);
        command.SetAction((arguments, cancellation) => TransferVerb.RunAsync(() => RunAsync(
            connection.Read(arguments), arguments.GetValue(history)!.Trim(),
            DurationOption.Read("--timeout", arguments.GetValue(timeout)!), cancellation)));
        return command;
    }

    private static async Task<ExitCode> RunAsync(
        KvClientOptions connection, string history, TimeSpan patience, CancellationToken cancellation)
    {
        using var cluster = new ClusterHttp(connection);
        var type = ContractJson.Types.KeepDocument;
        var request = NodeRequest.To(ClusterRoutes.Keep, ContractJson.Write(new() { History = history }, type));
        List<string?> histories = [];
        foreach (var node in cluster.Nodes.Given)
        {
            var status = await SendAsync(node, NodeRequest.To(ClusterRoutes.Status)).ConfigureAwait(false);
            var nodes = StatusJson.Read(status.Body.Span) is { Nodes.IsDefault: false } read ? read.Nodes : [];
            histories.Add(nodes.FirstOrDefault(row => row.Self)?.History);
        }

        // A command from an outdated warning would otherwise stop everything that is left.
        if (histories.Count > 1 && !histories.Contains(history, StringComparer.OrdinalIgnoreCase))
        {
            throw new TransferException(
                ExitCode.Refused, $"none of these nodes belongs to the history '{history}', so nothing was stopped.");
        }

        foreach (var node in cluster.Nodes.Given)
        {
            var told = await SendAsync(node, request).ConfigureAwait(false);
            await Output.LineAsync(JsonSerializer.Deserialize(told.Body.Span, type)!.Serves == true
                ? $"the history at {node.Authority} goes on"
                : $"the history at {node.Authority} has stopped, and keeps its data").ConfigureAwait(false);
        }

        if (histories.Distinct().Count() == 1)
        {
            await ErrorOutput.LineAsync("Only this history was told. Give the same command to a node of the other.")
                .ConfigureAwait(false);
        }

        return ExitCode.Ok;

        async Task<NodeAnswer.Answered> SendAsync(Uri node, NodeRequest sent)
        {
            var answer = await cluster.Http.SendAsync(node, sent, patience, cancellation).ConfigureAwait(false);
            return answer is NodeAnswer.Answered { IsSuccess: true } done ? done : throw SingleOrder.FailureOf(answer);
        }
    }
}
