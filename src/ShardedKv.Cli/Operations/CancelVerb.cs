using System.CommandLine;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Client.Http;
using ShardedKv.Core.Meta;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Operations;

/// <summary><c>skv cancel</c>: takes a pending change of the cluster back.</summary>
internal static class CancelVerb
{
    public static Command Create()
    {
        var verb = new ChangeVerb(wait: null);
        var target = new Argument<string>("operation")
        {
            Description = "An ID from 'skv operations', or the operation's node, shard or group, such as n4, s7 or g2.",
        };
        var command = new Command(
            "cancel",
            "Cancel a pending drain, move, join or leave. No shard moves for it, and a node that was being drained "
            + "stays in the cluster. Replicas that have moved already do not move back. Prints the operation's ID. "
            + "The cluster's own replacement of a node cannot be cancelled, but ends if the node comes back. "
            + "Exit codes: 0 cancelled; 3 refused, or no such operation is pending; 4 nothing was done; "
            + "5 the outcome is unknown.")
        {
            target,
        };
        verb.AddTo(command);
        command.SetAction((arguments, cancellation) => verb.RunAsync(
            arguments,
            (cluster, patience) => FindAsync(cluster, arguments.GetValue(target)!, patience, cancellation),
            cancellation));
        return command;
    }

    /// <exception cref="UsageException">No pending operation concerns the name, or several do.</exception>
    internal static ListedOperation Choose(List<ListedOperation> operations, string name)
    {
        var found = operations.FindAll(operation => operation.IsPending && operation.Concerns(name));
        if (found.Exists(operation => !operation.IsAutomatic))
        {
            found.RemoveAll(operation => operation.IsAutomatic);
        }

        return found switch
        {
            [var only] => only,
            [] => throw new UsageException(
                $"No pending operation concerns '{name}'. 'skv operations --all' lists the latest.", ExitCode.Refused),
            _ => throw new UsageException(
                $"Several pending operations concern {name}. Give the ID of one: "
                + string.Join("; ", found.Select(one => $"{one.Document.Operation} ({one.Description})")),
                ExitCode.Refused),
        };
    }

    private static async Task<OperationBody> FindAsync(
        ClusterHttp cluster, string target, TimeSpan patience, CancellationToken cancellation)
    {
        if (!Guid.TryParseExact(target, "n", out var id))
        {
            var list = await ReportVerb.GetAsync(cluster, ClusterRoutes.Operations.Path, patience, cancellation)
                .ConfigureAwait(false);
            var operation = Choose(ListedOperation.ReadAll(list), target);
            await ErrorOutput.LineAsync($"cancelling: {operation.Description}").ConfigureAwait(false);
            id = Guid.ParseExact(operation.Document.Operation, "n");
        }

        return new Cancel(new RequestId(id));
    }
}
