using System.CommandLine;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Keys;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Reminders;

namespace ShardedKv.Cli.Persistence;

/// <summary><c>skv retry-reminders</c> and <c>skv cancel-reminder</c>.</summary>
internal static class ReminderChangeVerbs
{
    private const int ChangesAtOnce = 64;

    public static Command Retry() => Create(
        new("retry-reminders", "Have failed reminders delivered again. Prints their number. Exit code 1 if it is 0."),
        new("--name") { Description = "Only this reminder, and not all failed ones." },
        change => change.RetryAsync());

    public static Command Cancel() => Create(
        new("cancel-reminder", "Delete a waiting or failed reminder. Exit code 1 if there is none."),
        new("--name") { Description = "The reminder's name.", Required = true },
        change => change.CancelAsync(searches: true));

    private static Command Create(Command command, Option<string?> name, Func<ReminderChange, Task<bool>> change)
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
            using var client = new KvClient(connection.Read(arguments) with { Timeout = patience });
            try
            {
                var keys = new ReminderKeys(TextKeys.CheckedName(arguments.GetValue(queue)!, "a queue"));
                var failed = new Scan(KeyRange.Prefix(keys.Failed(""))) { Content = ScanContent.Keys };
                var names = arguments.GetValue(name) is { } given
                    ? AsyncEnumerable.Repeat(given, 1)
                    : KvStore.Of(client).RowsAsync(failed, cancellation)
                        .Select(row => ReminderKeys.OwnerOf(keys.NameOfRow(row.Key))).Distinct();
                var count = 0;
                await foreach (var some in names.Chunk(ChangesAtOnce).ConfigureAwait(false))
                {
                    var changes = some.Select(one =>
                        client.TransactAsync(attempt => change(new(attempt, keys, one)), cancellation));
                    count += (await Task.WhenAll(changes).ConfigureAwait(false)).Count(isChanged => isChanged);
                }

                await Output.LineAsync($"{count}").ConfigureAwait(false);
                return count > 0 ? (int)ExitCode.Ok : throw new UsageException(
                    "No reminder matches. 'skv reminders' lists the queues and their reminders.", ExitCode.Failed);
            }
            catch (Exception failure) when (failure is KvException or ArgumentException)
            {
                var code = failure is KvException { Reply: { } reply } ? StoreVerb.Code(reply) : ExitCode.Refused;
                throw new UsageException(failure.Message, code);
            }
        });
        return command;
    }
}
