using System.CommandLine;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Http.Json;
using ShardedKv.Http.Routes;

namespace ShardedKv.Cli.Inspection;

/// <summary><c>skv locks</c>: the locks that are held.</summary>
internal static class LocksVerb
{
    public static Command Create()
    {
        var (report, prefix) = (new ReportVerb(), new PrefixArgument("Only locks whose names begin with this."));
        var command = new Command(
            "locks",
            "List the locks that are held, with their holders and waiters. "
            + "Pass a lock's token to 'skv break-lock' to take it away from its holder. "
            + "A holder is shown by its label of up to 128 bytes: the machine and process for 'skv lock' and "
            + "LockAsync, and the field 'holder' for an HTTP client.")
        {
            prefix.Argument,
        };
        report.AddTo(command);
        command.SetAction(async (arguments, cancellation) =>
        {
            using var cluster = report.Connect(arguments);
            var (locks, page) = (new List<ListedLockDocument>(), new LocksDocument());
            do
            {
                var target = InspectionRoutes.Locks.TargetWith(
                    prefix.Read(arguments), PrefixArgument.After(page.Next64));
                page = await report.GetAsync(arguments, cluster, target, ContractJson.Types.LocksDocument, cancellation)
                    .ConfigureAwait(false);
                locks.AddRange(page.Locks);
            }
            while (page.Next64 is not null);

            var (all, which) = (new LocksDocument { Locks = [.. locks] }, prefix.Words(arguments));
            await report.PrintAsync(arguments, all, ContractJson.Types.LocksDocument, _ => TableOf(all, which))
                .ConfigureAwait(false);
            return (int)ExitCode.Ok;
        });
        return command;
    }

    private static string TableOf(LocksDocument listing, string which) => listing.Locks.Length == 0
        ? $"No locks{which} are held." + Environment.NewLine
        : TextTable.Of(["TOKEN", "HOLDER", "HELD FOR", "EXPIRES IN", "WAITING"], listing.Locks.Select(RowOf));

    private static string[] RowOf(ListedLockDocument held) =>
    [
        held.Token,
        MessageText.Cell(held.Holder ?? "?"),
        Cells.Time(held.HeldMs),
        Cells.Time(held.ExpiresInMs) + (held.Broken ? " (broken)" : ""),
        held.Waiting == 0 ? "0" : $"{held.Waiting}: {string.Join("; ", WaitersOf(held))}",
    ];

    private static IEnumerable<string> WaitersOf(ListedLockDocument held) => held.Waiters
        .Select(waiter => $"{MessageText.Cell(waiter.Holder ?? "?")} for {Cells.Time(waiter.WaitedMs)}")
        .Concat(held.Waiting > held.Waiters.Length ? [$"and {held.Waiting - held.Waiters.Length} more"] : []);
}
