using System.CommandLine;
using System.Text.Json;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Client;
using ShardedKv.Client.Http;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Backups;

/// <summary><c>skv backups take</c>: a restore point outside the schedule.</summary>
internal static class TakeBackupVerb
{
    public static Command Create()
    {
        var connection = new ConnectionOptions();
        var timeout = SharedOptions.Timeout("How long to wait. The cluster goes on with the point after that.", "1h");
        var full = new Option<bool>("--full")
        {
            Description = "Copy every shard in full, so that the point needs no file of an earlier one.",
        };
        var json = new Option<bool>("--json") { Description = "Print the point as a JSON object." };
        var command = new Command("take", "Have a running cluster write a restore point to its target now.")
        {
            full, json,
        };
        connection.AddTo(command);
        command.Options.Add(timeout);
        command.SetAction((arguments, cancellation) => TransferVerb.RunAsync(() => RunAsync(
            arguments.GetValue(full), arguments.GetValue(json), connection.Read(arguments),
            DurationOption.Read("--timeout", arguments.GetValue(timeout)!), cancellation)));
        return command;
    }

    private static async Task<ExitCode> RunAsync(
        bool isFull, bool isJson, KvClientOptions connection, TimeSpan patience, CancellationToken cancellation)
    {
        using var cluster = new ClusterHttp(connection);
        var target = InspectionRoutes.RestorePoint.TargetWith((QueryNames.Full, isFull ? "true" : null));
        var request = new NodeRequest(HttpMethod.Post, target) { MayTakeLong = true };
        NodeAnswer? answer = null;
        foreach (var node in cluster.Nodes.Given.TakeWhile(_ => answer is null or NodeAnswer.Unreachable))
        {
            answer = await cluster.Http.SendAsync(node, request, patience, cancellation).ConfigureAwait(false);
        }

        if (answer is not NodeAnswer.Answered { IsSuccess: true } taken)
        {
            throw answer switch
            {
                NodeAnswer.Answered old when old.Is(ProblemTypes.NoSuchResource) => new TransferException(
                    ExitCode.Refused, "restore points can be requested once all nodes are upgraded."),
                NodeAnswer.Answered { Status: < 500 and not 429 } => new(ExitCode.Refused, answer.Words),
                NodeAnswer.Lost => new(
                    ExitCode.OutcomeUnknown,
                    $"{answer.Words.TrimEnd('.')}. The point may still be taken; see `skv backups`."),
                _ => new TransferException(ExitCode.Unavailable, answer!.Words),
            };
        }

        var point = JsonSerializer.Deserialize(taken.Body.Span, ContractJson.Types.RestorePointDocument)!;
        await Output.LineAsync(isJson
            ? JsonSerializer.Serialize(point, ContractJson.Types.RestorePointDocument)
            : $"{point.Keys} keys, {point.NewBytes} new bytes: restore point {point.Id}").ConfigureAwait(false);
        return ExitCode.Ok;
    }
}
