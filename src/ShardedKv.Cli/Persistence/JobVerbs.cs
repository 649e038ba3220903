using System.CommandLine;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Persistence;

/// <summary>The commands that list and show projections and reminders, and the groups with their repairs.</summary>
internal static class JobVerbs
{
    public static Command Projection() => new("projection", "Show, pause, resume, rebuild or delete a projection.")
    {
        ShowProjection(),
        DataRepairVerb.Of("pause", RepairRoutes.PauseProjection),
        DataRepairVerb.Of("resume", RepairRoutes.ResumeProjection),
        DataRepairVerb.Of("skip", RepairRoutes.SkipEvent),
        DataRepairVerb.Of("rebuild", RepairRoutes.RebuildProjection),
        DataRepairVerb.Of("cancel-rebuild", RepairRoutes.CancelRebuild),
        DataRepairVerb.Of("delete", RepairRoutes.DeleteProjection),
        DataRepairVerb.Of("dismiss-warning", RepairRoutes.DismissWarning),
    };

    public static Command Reminder() => new("reminder", "Show, retry, run or cancel a reminder, or pause a queue.")
    {
        ShowReminder(),
        DataRepairVerb.Of("retry", RepairRoutes.RetryReminders),
        DataRepairVerb.Of("run", RepairRoutes.RunReminder),
        DataRepairVerb.Of("cancel", RepairRoutes.CancelReminder),
        DataRepairVerb.Of("pause", RepairRoutes.PauseQueue),
        DataRepairVerb.Of("resume", RepairRoutes.ResumeQueue),
    };

    public static Command Projections()
    {
        var (report, journal) = (new ReportVerb(), JournalOptions.NameOption());
        var command = new Command("projections", "List projections with their lag and last error.") { journal };
        report.AddTo(command);
        command.SetAction(async (arguments, cancellation) =>
        {
            var (all, type) = (new ProjectionsDocument(), ContractJson.Types.ProjectionsDocument);
            string Target(string? after) => JournalRoutes.Projections.TargetWith(
                (QueryNames.Journal, Escaped(arguments.GetValue(journal))), (QueryNames.After, after));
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
        var name = new Option<string?>("--name") { Description = "Only the reminders whose names begin with this." };
        var report = new ReportVerb();
        var command = new Command("reminders", "List the failed and the next reminders.") { prefix, name, limit };
        report.AddTo(command);
        command.SetAction(async (arguments, cancellation) =>
        {
            var (all, type) = (new ReminderQueuesDocument(), ContractJson.Types.ReminderQueuesDocument);
            string Target(string? after) => JournalRoutes.Reminders.TargetWith(
                (QueryNames.Prefix, Escaped(arguments.GetValue(prefix))),
                (QueryNames.Name, Escaped(arguments.GetValue(name))),
                (QueryNames.Limit, $"{arguments.GetValue(limit)}"),
                (QueryNames.After, after));
            all.Queues = await report.ListAsync(
                arguments, Target, type, page => (page.Queues, page.Next), cancellation).ConfigureAwait(false);
            all.Queues = [.. all.Queues.Where(
                one => arguments.GetValue(name) is null || one is not { Waiting: [], Failed: [] })];
            await report.PrintAsync(arguments, all, type, TablesOf).ConfigureAwait(false);
        });
        return command;
    }

    private static string? Escaped(string? text) => text is null ? null : Uri.EscapeDataString(text);

    private static Command ShowProjection()
    {
        var verb = new PageVerb(new(
            "show", JournalRoutes.Projection,
            "Show a projection's whole error, the event that stops it, and the skipped ones."));
        verb.Verb.Command.SetAction(async (arguments, cancellation) =>
        {
            var type = ContractJson.Types.ProjectionDetailDocument;
            var pages = verb.PagesAsync(arguments, type, (QueryNames.From, page => page.Next), cancellation);
            await foreach (var (number, page) in pages.Index().ConfigureAwait(false))
            {
                var journal = verb.Verb.ValueOf(arguments, QueryNames.Journal)!;
                await verb.Report.PrintAsync(
                    arguments, page, type, _ => (number == 0 ? TextOf(page, journal) : "") + string.Concat(
                    page.Skipped.Select(one => $"Skipped at {one.SkippedAt:u}: "
                        + $"{PayloadView.Of("event", one.Event!)}{PayloadView.Indented(one.Error)}")))
                    .ConfigureAwait(false);
            }
        });
        return verb.Verb.Command;
    }

    private static Command ShowReminder()
    {
        var verb = new PageVerb(
            new("show", JournalRoutes.Reminder, "Show a reminder with its message. Exit code 1 if there is none."));
        verb.Verb.Command.SetAction(async (arguments, cancellation) =>
        {
            var type = ContractJson.Types.ReminderDetailDocument;
            using var cluster = verb.Report.Connect(arguments);
            var detail = await verb.Report.GetAsync(
                arguments, cluster, verb.Verb.TargetOf(arguments), type, cancellation).ConfigureAwait(false);
            await verb.Report.PrintAsync(
                arguments, detail, type, _ => (detail.Paused ? "Its queue is paused.\n" : "") + string.Concat(
                detail.Waiting.Select(one => TextOf(one, "Waiting"))
                    .Concat(detail.Failed.Select(one => TextOf(one, "Failed")))))
                .ConfigureAwait(false);
        });
        return verb.Verb.Command;
    }

    private static string TextOf(ProjectionDetailDocument detail, string journal)
    {
        var (status, row) = (detail.Status, RowOf(detail.Status));
        var other = journal == JournalRoutes.UsualJournal ? "" : $" --journal {journal}";
        return TextTable.Of(
                ["projection", status.Name],
                [
                    ["state", row[1]], ["offset", row[2]], ["lag", row[3]],
                    ["follows", detail.Tag is { } tag ? $"the tag {MessageText.Cell(tag)}" : "all events"],
                    ["read model", MessageText.Cell(detail.ReadModelPrefix ?? "none")],
                    ["version", $"{detail.Version}"], ["slices", $"{detail.Slices}"],
                ])
            + (status.Warning is { } warning ? $"Warning:\n{PayloadView.Indented(warning)}" : "")
            + string.Concat(
                detail.Stops.Select(stop => $"Error:\n{PayloadView.Indented(stop.Error)}" + (stop.Event is { } failed
                ? $"{PayloadView.Of("It has stopped at event", failed)}To go on without it, run: "
                    + $"skv projection skip {status.Name} {failed.Offset}{other}\n"
                : "")));
    }

    private static string TextOf(ReminderDocument one, string state) =>
        MessageText.Cell($"{state}, due at {one.DueAt:u}, repeats: {one.Repeats ?? "no"}, failures: {one.Failures}")
            + "\n"
        + (one.Error is { } error ? $"Last error:\n{PayloadView.Indented(error)}" : "")
        + MessageText.Cell($"Message: {one.Message!.Manifest}".TrimEnd()) + "\n"
        + PayloadView.Indented(PayloadView.Of(one.Message));

    private static string TableOf(ProjectionsDocument all) => all.Projections.Length == 0
        ? "This journal has no projections. Name another with --journal." + Environment.NewLine
        : TextTable.Of(["PROJECTION", "STATE", "OFFSET", "LAG", "LAST ERROR"], all.Projections.Select(RowOf));

    private static string[] RowOf(ProjectionDocument projection) =>
    [
        MessageText.Cell(projection.Name),
        (projection.Paused ? "paused" : projection.Error is null ? "active" : "failing")
            + (projection.RebuiltPercent is { } percent ? $", {percent} % rebuilt" : ""),
        $"{projection.Offset}",
        Cells.Time(projection.LagMs),
        MessageText.Cell(projection.Error ?? projection.Warning ?? ""),
    ];

    private static string TablesOf(ReminderQueuesDocument all) => all.Queues.Length == 0
        ? "No waiting or failed reminders were found in the queues that you may read." + Environment.NewLine
        : string.Join(Environment.NewLine, all.Queues.Select(queue =>
            $"Queue {MessageText.Cell(queue.Queue)}: {queue.FailedCount} failed, "
            + (queue.Paused == true ? "paused"
                : queue.OverdueMs > 0 ? $"overdue by {Cells.Time(queue.OverdueMs)}" : "none overdue")
            + (queue.WaitingCount is { } waiting ? $", {waiting} waiting" : "")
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
