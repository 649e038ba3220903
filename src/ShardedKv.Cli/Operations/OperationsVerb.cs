using System.CommandLine;
using System.Text;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;

namespace ShardedKv.Cli.Operations;

/// <summary><c>skv operations</c>: the changes of the cluster, and what the pending ones wait for.</summary>
internal static class OperationsVerb
{
    /// <summary>From the node's memory, so that it also answers when operations wait for the meta group.</summary>
    private static readonly string Target = $"{ClusterRoutes.Operations.Path}?{QueryNames.Read}=eventual";

    public static Command Create()
    {
        var report = new ReportVerb();
        var all = new Option<bool>("--all") { Description = "Also list the last operations that have finished." };
        var command = new Command(
            "operations",
            "List the pending drains, moves, joins and leaves. "
            + "Shows what each waits for, and the ID that 'skv cancel' takes.")
        {
            all,
        };
        report.AddTo(command);
        command.SetAction((arguments, cancellation) =>
        {
            List<ListedOperation> Listed(ReadOnlyMemory<byte> body) =>
                ListedOperation.ReadAll(body).FindAll(operation => operation.IsPending || arguments.GetValue(all));

            return report.RunAsync(
                arguments,
                Target,
                body => (TableOf(Listed(body)), ExitCode.Ok),
                cancellation,
                body => JsonOf(Listed(body)));
        });
        return command;
    }

    internal static string TableOf(List<ListedOperation> operations) => operations.Count == 0
        ? "No operation is pending." + Environment.NewLine
        : TextTable.Of(["ID", "OPERATION", "STATE"], operations.Select(RowOf));

    private static string JsonOf(List<ListedOperation> operations)
    {
        var list = new OperationsDocument([.. operations.Select(operation => operation.Document)]);
        return Encoding.UTF8.GetString(OperationJson.Write(list)) + Environment.NewLine;
    }

    private static string[] RowOf(ListedOperation operation)
    {
        var state = operation.Document switch
        {
            { WaitingFor: { } what } => $"waiting for {what}",
            { Cancelled: true } => "cancelled",
            { State: "refused", Reason: var reason } => $"refused: {reason}",
            var other => other.State ?? "?",
        };
        return Array.ConvertAll([operation.Document.Operation, operation.Description, state], MessageText.Cell);
    }
}
