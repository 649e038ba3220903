using System.CommandLine;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Persistence;

/// <summary><c>skv retry-reminders</c> and <c>skv cancel-reminder</c>. Scripts rely on their output, and on their
/// asking nothing, so they stay beside <c>skv reminder</c>.</summary>
internal static class ReminderChangeVerbs
{
    public static Command Retry() => Create(
        new("retry-reminders", "Have failed reminders delivered again. Prints their number. Exit code 1 if it is 0."),
        new("--name") { Description = "Only this reminder, and not all failed ones." },
        RepairRoutes.RetryReminders);

    public static Command Cancel() => Create(
        new("cancel-reminder", "Delete a waiting or failed reminder. Exit code 1 if there is none."),
        new("--name") { Description = "The reminder's name.", Required = true },
        RepairRoutes.CancelReminder);

    private static Command Create(Command command, Option<string?> name, HttpRoute route)
    {
        var queue = new Argument<string>("queue") { Description = "The queue's name, as 'skv reminders' shows it." };
        var (connection, timeout) = (new ConnectionOptions(), SharedOptions.Timeout("How long to try each change."));
        command.Arguments.Add(queue);
        command.Options.Add(name);
        connection.AddTo(command);
        command.Options.Add(timeout);
        command.SetAction(async (arguments, cancellation) =>
        {
            var patience = DurationOption.Read("--timeout", arguments.GetValue(timeout)!);
            try
            {
                var given = arguments.GetValue(name);
                var target = route.TargetWith(
                    (QueryNames.Queue, TextKeys.CheckedName(arguments.GetValue(queue)!, "a queue")),
                    (QueryNames.Name, given is null ? null : Uri.EscapeDataString(given)),
                    (QueryNames.Confirm, route.TakesInQuery(QueryNames.Confirm) ? "true" : null),
                    (QueryNames.Progress, "true"));
                using var repairs = new RepairClient(connection.Read(arguments), patience);
                var count = await repairs.RepairAsync(target, null, cancellation).ConfigureAwait(false) switch
                {
                    { Problem: null, Count: var changed } => changed,
                    { Problem.Type: var type } when type == ProblemTypes.NoSuchData.Uri => 0,
                    { Problem: { } problem } => throw RepairClient.FailureOf(problem),
                };
                await Output.LineAsync($"{count}").ConfigureAwait(false);
                return count > 0 ? (int)ExitCode.Ok : throw new UsageException(
                    "No reminder matches. 'skv reminders' lists the queues and their reminders.", ExitCode.Failed);
            }
            catch (ArgumentException invalid)
            {
                throw new UsageException(invalid.Message, ExitCode.Refused);
            }
        });
        return command;
    }
}
