using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Persistence;

/// <summary><c>skv projections</c> and <c>skv reminders</c>.</summary>
internal static class JobVerbs
{
    public static Command Projections()
    {
        var (report, journal) = (new ReportVerb(), JournalOptions.NameOption());
        var command = new Command("projections", "List projections with their lag and last error.") { journal };
        report.AddTo(command);
        command.SetAction(async (arguments, cancellation) =>
        {
            var (all, type) = (new ProjectionsDocument(), ContractJson.Types.ProjectionsDocument);
            string Target(string? after) => JournalRoutes.Projections.TargetWith(
                (QueryNames.Journal, arguments.GetValue(journal)), (QueryNames.After, after));
            all.Projections = await report.ListAsync(
                arguments, Target, type, page => (page.Projections, page.Next), cancellation).ConfigureAwait(false);
            await report.PrintAsync(arguments, all, type, TableOf).ConfigureAwait(false);
        });
        return command;
    }

    public static Command Reminders()
    {
        var prefix = new Argument<string?>("queue")
        {
            Description = "Only the queues whose names begin with this.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var limit = WholeNumber.Option<int>(
            "--limit", "The most waiting, and the most failed, reminders of each queue.", 1, JournalRoutes.RowsMax, 20);
        var report = new ReportVerb();
        var command = new Command("reminders", "List the failed and the next reminders.") { prefix, limit };
        report.AddTo(command);
        command.SetAction(async (arguments, cancellation) =>
        {
            var (all, type) = (new ReminderQueuesDocument(), ContractJson.Types.ReminderQueuesDocument);
            string Target(string? after) => JournalRoutes.Reminders.TargetWith(
                (QueryNames.Prefix, arguments.GetValue(prefix)),
                (QueryNames.Limit, $"{arguments.GetValue(limit)}"),
                (QueryNames.After, after));
            all.Queues = await report.ListAsync(
                arguments, Target, type, page => (page.Queues, page.Next), cancellation).ConfigureAwait(false);
            await report.PrintAsync(arguments, all, type, TablesOf).ConfigureAwait(false);
        });
        return command;
    }

    private static string TableOf(ProjectionsDocument all) => all.Projections.Length == 0
        ? "This journal has no projections. Name another with --journal." + Environment.NewLine
        : TextTable.Of(["PROJECTION", "STATE", "OFFSET", "LAG", "LAST ERROR"], all.Projections.Select(RowOf));

    private static string[] RowOf(ProjectionDocument projection) =>
    [
        MessageText.Cell(projection.Name),
        projection.Paused ? "paused" : projection.Error is null ? "active" : "failing",
        $"{projection.Offset}",
        Cells.Time(projection.LagMs),
        MessageText.Cell(projection.Error ?? projection.Warning ?? ""),
    ];

    private static string TablesOf(ReminderQueuesDocument all) => all.Queues.Length == 0
        ? "No waiting or failed reminders were found." + Environment.NewLine
        : string.Join(Environment.NewLine, all.Queues.Select(queue =>
            $"Queue {MessageText.Cell(queue.Queue)}: {queue.FailedCount} failed, "
            + (queue.OverdueMs > 0 ? $"overdue by {Cells.Time(queue.OverdueMs)}" : "none overdue")
            + Environment.NewLine
            + TextTable.Of(
                ["REMINDER", "STATE", "DUE", "REPEATS", "FAILURES", "LAST ERROR"],
                queue.Failed.Select(one => RowOf(one, "failed"))
                    .Concat(queue.Waiting.Select(one => RowOf(one, "waiting"))))));

    private static string[] RowOf(ReminderDocument reminder, string state) =>
    [
        MessageText.Cell(reminder.Name),
        state,
        $"{reminder.DueAt:u}",
        MessageText.Cell(reminder.Repeats ?? "no"),
        $"{reminder.Failures}",
        MessageText.Cell(reminder.Error ?? ""),
    ];
}
