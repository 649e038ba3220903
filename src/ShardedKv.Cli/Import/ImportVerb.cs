using System.CommandLine;
using System.Text.Json;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Keys;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Client;
using ShardedKv.Core.Status;

namespace ShardedKv.Cli.Import;

/// <summary><c>skv import</c>: sets the keys of a file of this store or of another.</summary>
internal sealed class ImportVerb
{
    /// <summary>A smaller file is checked too quickly for progress to be of use.</summary>
    private const long QuietCheckBytesMax = 16 * 1024 * 1024;

    private readonly ImportInputOptions _input = new();

    private readonly Option<bool> _check = new("--check")
    {
        Description = "Only read the file, and report what it has. No cluster is contacted.",
    };

    private readonly Option<bool> _resume = new("--resume")
    {
        Description = "Continue an interrupted import of this file. If there is none, import all of it. "
            + "The progress is in FILE.skv-import. You may correct later rows first, but not those that were "
            + "imported. A few thousand rows can be set a second time.",
    };

    private readonly Option<string?> _resumeFrom = new("--resume-from")
    {
        Description = "Continue at the position that an interrupted import has printed. "
            + "Use this for a pipe, or for a file in a directory that skv cannot write to.",
        HelpName = "position",
    };

    private readonly Option<bool> _json = new("--json") { Description = "Print the summary as JSON." };
    private readonly ConnectionOptions _connection = new();
    private readonly Option<string> _timeout = SharedOptions.Timeout(
        "How long to retry each chunk of rows, trying each node in turn.");

    public static Command Create()
    {
        var verb = new ImportVerb();
        var command = new Command(
            "import",
            "Set keys from a CSV or JSON file, or from a dump of etcd or Consul. It reads what 'skv export', "
            + "'etcdctl get -w json' and 'consul kv export' write. A CSV file needs the columns key and value, and a "
            + "JSON row those fields; key64 and value64 are for base64, and expiresAfterMs or ttl for a TTL. Existing "
            + "keys are overwritten, and the last row of a key wins. A file is checked before anything is written. "
            + "Exit code 2 if a row is wrong. "
            + "A row can have up to 32 MiB. Names of fields and columns can have any letter case and order. JSON "
            + "numbers, true and false are stored as written; an unknown field, or an object or list as a value, is "
            + "an error. Unknown CSV columns are skipped with a warning.");
        verb._input.AddTo(command);
        Array.ForEach<Option>([verb._check, verb._resume, verb._resumeFrom, verb._json], command.Options.Add);
        verb._connection.AddTo(command);
        command.Options.Add(verb._timeout);
        command.SetAction(verb.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var (input, file) = _input.Read(arguments);
        var summary = arguments.GetValue(_check)
            ? await CheckAsync(input, file, cancellation).ConfigureAwait(false)
            : await ImportAsync(arguments, input, file, cancellation).ConfigureAwait(false);
        await Output.LineAsync(arguments.GetValue(_json)
            ? JsonSerializer.Serialize(summary, JsonSerializerOptions.Web)
            : summary.InWords(arguments.GetValue(_check) ? "Checked" : "Imported")).ConfigureAwait(false);
        return (int)ExitCode.Ok;
    }

    private async Task<Summary> ImportAsync(
        ParseResult arguments, ImportInput input, FileInfo? file, CancellationToken cancellation)
    {
        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        using var client = new KvClient(_connection.Read(arguments) with { Timeout = patience });
        var bookmark = new ImportBookmark(file, string.Join(',', _connection.Addresses(arguments)));
        var start = StartOf(arguments, bookmark);
        var whole = file is null ? null : await CheckAsync(input, file, cancellation).ConfigureAwait(false);

        var notes = new ImportNotes();
        using var rows = new RowQueue(input.Rows(notes));
        var run = new ImportRun(client, rows, file is null ? null : LargeValue.UploadOf(file), bookmark.Save);
        await run.SkipAsync(start, cancellation).ConfigureAwait(false);
        bookmark.Save(start);
        var earlier = run.Keys;
        try
        {
            var left = whole is null ? 0 : whole.Bytes - run.Bytes;
            await ProgressView.ForConsole()
                .RunAsync("Importing", left, "bytes", meter => run.RunAsync(meter, cancellation)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is UsageException or OperationCanceledException)
        {
            var fault = failure as UsageException ?? new UsageException("Interrupted.", ExitCode.OutcomeUnknown);
            await ErrorOutput.LineAsync(fault.Message).ConfigureAwait(false);
            throw new UsageException(
                run.Keys > 0 ? $"The first {run.Keys} keys were set, and some later ones may be. {bookmark.Advice}"
                : run.HasSent ? "No key is confirmed, but some may be set. Remove the cause, then import again."
                : "This run has written nothing.",
                fault.Code);
        }

        bookmark.Delete();
        var summary = whole ?? await Summary.WarnAsync(notes, run.Keys, run.Bytes).ConfigureAwait(false);
        return summary with { ResumedAfter = earlier };
    }

    /// <summary>A position that was typed comes first: the same command may still have --resume.</summary>
    private ImportPosition StartOf(ParseResult arguments, ImportBookmark bookmark)
    {
        if (arguments.GetValue(_resumeFrom) is not { } text)
        {
            return arguments.GetValue(_resume) ? bookmark.Load() : default;
        }

        return ImportPosition.Parse(text) ?? throw new UsageException(
            $"--resume-from takes a position that skv has printed, such as 12000-5f3a09c1, not '{text}'.");
    }

    private static async Task<Summary> CheckAsync(ImportInput input, FileInfo? file, CancellationToken cancellation)
    {
        var notes = new ImportNotes();
        var (keys, bytes) = (0L, 0L);
        try
        {
            await (file is { Length: > QuietCheckBytesMax }
                ? ProgressView.ForConsole().RunAsync("Checking", 0, "bytes", CountAsync)
                : CountAsync(null)).ConfigureAwait(false);
        }
        catch (UsageException fault)
        {
            throw new UsageException($"{fault.Message} This run has written nothing.", fault.Code);
        }

        return await Summary.WarnAsync(notes, keys, bytes).ConfigureAwait(false);

        async Task CountAsync(IMeter? meter)
        {
            using var rows = new RowQueue(input.Rows(notes));
            while (await rows.TakeAsync(cancellation).ConfigureAwait(false) is { } row)
            {
                (keys, bytes) = (keys + (row.EndsValue ? 1 : 0), bytes + row.Bytes);
                meter?.Add(row.Bytes);
            }
        }
    }

    /// <param name="Keys">A key that several rows set counts each time.</param>
    /// <param name="ResumedAfter">How many of the keys an earlier run had set.</param>
    private sealed record Summary(string Format, long Keys, long Bytes, long ResumedAfter, string[] Warnings)
    {
        /// <summary>Prints the warnings, and returns the summary of an input that was read to its end.</summary>
        public static async Task<Summary> WarnAsync(ImportNotes notes, long keys, long bytes)
        {
            foreach (var warning in notes.Warnings)
            {
                await ErrorOutput.WarnAsync(warning).ConfigureAwait(false);
            }

            return new Summary(notes.Format.ToString().ToLowerInvariant(), keys, bytes, 0, [.. notes.Warnings]);
        }

        public string InWords(string verb) => $"{verb} {Amount.OfKeys(Keys, Bytes)}, read as {Format}."
            + (ResumedAfter > 0 ? $" An earlier run had set {ResumedAfter} of them." : "");
    }
}
