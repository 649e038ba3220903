using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text.Json.Nodes;
using ShardedKv.Backups.Points;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Core.Operations;

namespace ShardedKv.Cli.Backups;

/// <summary><c>skv backups</c>: lists restore points.</summary>
internal sealed class BackupsVerb
{
    private const int LimitDefault = 20;

    private readonly BackupSourceOptions _source = new();
    private readonly Option<bool> _json = new("--json") { Description = "Print one JSON object per line." };

    private readonly Option<bool> _all = new("--all")
    {
        Description = $"List all restore points instead of the newest {LimitDefault} of each cluster.",
    };

    public static Command Create()
    {
        var verb = new BackupsVerb();
        var command = new Command(
            "backups",
            "List the restore points in a backup target. No cluster is contacted. "
            + "`skv restore --check` verifies one of them.");
        verb._source.AddTo(command);
        command.Options.Add(verb._all);
        command.Options.Add(verb._json);
        command.Subcommands.Add(TakeBackupVerb.Create());
        command.Subcommands.Add(DeleteBackupsVerb.Create());
        command.Subcommands.Add(ResolveBackupsVerb.Create());
        command.Subcommands.Add(ShortenBackupsVerb.Create());
        foreach (var other in command.Subcommands)
        {
            other.Validators.Add(RefuseOptionsBeforeVerb);
        }

        command.SetAction((arguments, cancellation) =>
            TransferVerb.RunAsync(() => verb.RunAsync(arguments, cancellation)));
        return command;
    }

    /// <summary>The parser takes such an option for one of the listing, so the verb would ignore it.</summary>
    private static void RefuseOptionsBeforeVerb(CommandResult verb)
    {
        if ((verb.Parent as CommandResult)?.Children.OfType<OptionResult>().FirstOrDefault(given => !given.Implicit)
            is { } misplaced)
        {
            verb.AddError($"{misplaced.Option.Name} cannot stand before '{verb.Command.Name}'.");
        }
    }

    private async Task<ExitCode> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var isJson = arguments.GetValue(_json);
        using var source = _source.Open(arguments);
        var limit = arguments.GetValue(_all) ? int.MaxValue : LimitDefault;
        var (rows, older) = source.List(_source.Read(arguments).Cluster, limit, cancellation);
        await PrintAsync(rows, isJson).ConfigureAwait(false);
        if (older is [var oldest, ..])
        {
            await ErrorOutput.LineAsync(
                $"{older.Count} older points, from {PointChoice.Text(oldest.Id.Time)} on, "
                + "are not shown. Use --all to list them.").ConfigureAwait(false);
        }

        return ExitCode.Ok;
    }

    private static async Task PrintAsync(List<BackupInfo> rows, bool isJson)
    {
        var width = rows.Max(row => (int?)row.Id.Length) ?? 0;
        if (!isJson)
        {
            await Output.LineAsync(
                $"{"ID".PadRight(width)}  {"TIME",-23}  {"CLUSTER",-8}  {"KEYS",12}  {"NEW BYTES",14}  USERS  "
                + "TAKEN BY")
                .ConfigureAwait(false);
        }

        foreach (var row in rows)
        {
            await Output.LineAsync(isJson ? JsonOf(row) : TextOf(row, width)).ConfigureAwait(false);
        }
    }

    private static string TextOf(BackupInfo row, int idWidth) =>
        $"{row.Id.PadRight(idWidth)}  {PointChoice.Text(row.Time)}  {row.Cluster.ToString()[..8]}  "
        + (row.Fault is null
            ? string.Create(CultureInfo.InvariantCulture, $"{row.Keys,12}  {row.NewBytes,14}  ")
                + $"{(row.HasUsers ? "yes" : "no"),-5}  {row.TakenBy}".TrimEnd()
            : $"({row.Fault})");

    private static string JsonOf(BackupInfo row) => new JsonObject
    {
        ["id"] = row.Id,
        ["time"] = row.Time.UtcDateTime,
        ["cluster"] = row.Cluster,
        ["keys"] = row.Keys,
        ["newBytes"] = row.NewBytes,
        ["hasUsers"] = row.Fault is null ? row.HasUsers : null,
        ["fault"] = row.Fault,
        ["takenBy"] = row.TakenBy,
    }.ToJsonString();
}
