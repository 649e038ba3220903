using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Files;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Status;

namespace ShardedKv.Cli.Export;

/// <summary><c>skv export</c>: writes keys, with all that <c>skv import</c> needs to set them again.</summary>
internal sealed class ExportVerb
{
    private readonly Option<string?> _out = new("--out", "-o")
    {
        Description = "Write to this file instead of standard output. It is replaced once the export is complete. "
            + "Until then the export grows in FILE.unfinished, and FILE.skv-export records its progress for "
            + "--resume.",
        HelpName = "path",
    };

    private readonly Option<string?> _format = new("--format")
    {
        Description = "jsonl (an object on each line), json (one list) or csv. "
            + "The default is jsonl, unless the file's name ends in .json or .csv. "
            + "CSV is UTF-8 with a byte order mark. Text that a spreadsheet could run as a formula, or that has "
            + "control characters, goes in the base64 column. A spreadsheet that saves the file may change cells, "
            + "such as 007 to 7, unless it reads all columns as text.",
        HelpName = "format",
    };

    private readonly Option<string?> _prefix = KeyOption("--prefix", "Only keys with this prefix.");
    private readonly Option<string?> _from = KeyOption("--from", "Only this key and those after it.");
    private readonly Option<string?> _to = KeyOption("--to", "Only keys before this one.");

    private readonly Option<bool> _key64 = new("--key64")
    {
        Description = "--prefix, --from and --to are given in base64url (RFC 4648 §5).",
    };

    private readonly Option<bool> _resume = new("--resume")
    {
        Description = "Continue an interrupted export to the same file. If there is none, export everything.",
    };

    private readonly Option<bool> _json = new("--json")
    {
        Description = "Print the summary as JSON. Without --out, the summary goes to standard error.",
    };

    private readonly ReadOptions _read = new();
    private readonly ConnectionOptions _connection = new();
    private readonly Option<string> _timeout = SharedOptions.Timeout(
        "How long to wait for each page of keys, trying each node in turn.");

    public static Command Create()
    {
        var verb = new ExportVerb();
        var command = new Command(
            "export",
            "Write keys and values as JSON Lines, JSON or CSV. 'skv import' reads the result, with binary data, TTLs "
            + "and large values. CSV is safe to open in a spreadsheet. An export is not a snapshot of one instant; "
            + "'skv backup' makes one. It names the journals, collections and queues that it leaves out. "
            + "An export to standard output cannot be resumed. Exit code 11 if its reader closes the pipe early.")
        {
            verb._out, verb._format, verb._prefix, verb._from, verb._to, verb._key64, verb._resume, verb._json,
        };
        verb._format.CompletionSources.Add("jsonl", "json", "csv");
        verb._read.AddTo(command);
        verb._connection.AddTo(command);
        command.Options.Add(verb._timeout);
        command.SetAction(verb.RunAsync);
        return command;
    }

    private static Option<string?> KeyOption(string name, string description) =>
        new(name) { Description = description, HelpName = "key" };

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var path = arguments.GetValue(_out) is { } named and not "-" ? named : null;
        var format = FormatOf(arguments.GetValue(_format), path);
        var (prefix, from, to) = (arguments.GetValue(_prefix), arguments.GetValue(_from), arguments.GetValue(_to));
        var range = SharedOptions.RangeOf(prefix, from, to, arguments.GetValue(_key64));
        var scan = new Scan(range) { Tier = _read.Tier(arguments), Limit = Scan.LimitMax };
        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        using var client = new KvClient(_connection.Read(arguments) with { Timeout = patience });
        var finding = LeftOutData.FindAsync(
            _connection.Read(arguments) with { Timeout = patience }, range, cancellation);
        var (start, end) = (ExportPosition.Beginning, ExportPosition.Beginning);
        try
        {
            if (path is not null && OutputFile.RegularTarget(path) is { } target)
            {
                var job = string.Join(
                    ' ', [format.Name, TextOf(range.From), TextOf(range.To), .. _connection.Addresses(arguments)]);
                using var file = new UnfinishedExport(target, job, arguments.GetValue(_resume));
                start = file.Position;
                await ToFileAsync(file, ExportAsync).ConfigureAwait(false);
            }
            else if (arguments.GetValue(_resume))
            {
                throw new UsageException("--resume needs --out with a regular file.");
            }
            else
            {
                await ToStreamAsync(path, ExportAsync, cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new OutputException($"The export cannot be written to '{path}': {failure.Message}");
        }

        var leftOut = await finding.ConfigureAwait(false) is [_, ..] found ? found : null;
        if (leftOut is not null && !arguments.GetValue(_json))
        {
            await ErrorOutput.WarnAsync(LeftOutData.WarningOf(leftOut)).ConfigureAwait(false);
        }

        var document = new Summary(format.Name, end.Keys, end.Bytes, start.Keys, leftOut);
        var summary = arguments.GetValue(_json)
            ? JsonSerializer.Serialize(document, JsonSerializerOptions.Web)
            : $"Exported {Amount.OfKeys(end.Keys, end.Bytes)} as {format.Name}.";
        await (path is null ? Console.Error.WriteLineAsync(summary, cancellation) : Output.LineAsync(summary))
            .ConfigureAwait(false);
        return (int)ExitCode.Ok;

        Task ExportAsync(ExportWriter write)
        {
            var run = new ExportRun(client, format, write);

            // On a terminal, a bar would be drawn over the rows.
            return path is null && !Console.IsOutputRedirected
                ? MeteredAsync(null)
                : ProgressView.ForConsole().RunAsync("Exporting", 0, "bytes", MeteredAsync);

            async Task MeteredAsync(IMeter? meter) =>
                end = await run.RunAsync(scan, start, meter, cancellation).ConfigureAwait(false);
        }
    }

    private static async Task ToFileAsync(UnfinishedExport file, Func<ExportWriter, Task> export)
    {
        try
        {
            await export(file.WriteAsync).ConfigureAwait(false);
            file.Finish();
        }
        catch (Exception failure) when (
            failure is UsageException or OperationCanceledException or IOException or UnauthorizedAccessException)
        {
            await ErrorOutput.LineAsync(failure is OperationCanceledException ? "Interrupted." : failure.Message)
                .ConfigureAwait(false);
            var isKept = file.Suspend(isSound: failure is UsageException or OperationCanceledException);
            throw new UsageException(
                "The export is incomplete, so the file is unchanged."
                + (isKept ? " To continue, run the same command with --resume" : ""),
                (failure as UsageException)?.Code ?? ExitCode.Output);
        }
    }

    /// <param name="path">A pipe or a device; null for standard output.</param>
    private static Task ToStreamAsync(string? path, Func<ExportWriter, Task> export, CancellationToken cancellation) =>
        path is null
            ? export((text, _) => ToReaderAsync(text))
            : OutputFile.WriteAsync(
                path, stream => export((text, _) => stream.WriteAsync(text, cancellation).AsTask()), cancellation);

    /// <summary>Unlike a listing, an export that nobody reads to its end has failed.</summary>
    private static async Task ToReaderAsync(ReadOnlyMemory<byte> text)
    {
        await Output.BytesAsync(text).ConfigureAwait(false);
        if (Output.HasNoReader)
        {
            throw new UsageException("The export is incomplete, because its reader closed the pipe.", ExitCode.Output);
        }
    }

    private static string TextOf(Key? bound) => bound is { } key ? Convert.ToBase64String(key.Span) : "-";

    private static IExportFormat FormatOf(string? name, string? path) =>
        (name?.ToLowerInvariant(), Path.GetExtension(path)?.ToLowerInvariant()) switch
        {
            (_, ".gz" or ".zst" or ".xz" or ".bz2" or ".zip") => throw new UsageException(
                "skv does not compress an export. Use a pipe instead, as in 'skv export | gzip > keys.jsonl.gz'."),
            ("csv", _) or (null, ".csv") => new CsvExport(),
            ("json", _) or (null, ".json") => new JsonExport(isList: true),
            ("jsonl" or "ndjson" or null, _) => new JsonExport(isList: false),
            _ => throw new UsageException($"--format takes jsonl, json or csv, not '{name}'."),
        };

    /// <param name="ResumedAfter">How many of the keys an earlier run had written.</param>
    private sealed record Summary(
        string Format,
        long Keys,
        long Bytes,
        long ResumedAfter,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] LeftOutData[]? LeftOut);
}
