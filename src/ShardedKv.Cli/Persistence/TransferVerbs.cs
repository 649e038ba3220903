using System.CommandLine;
using ShardedKv.Backups;
using ShardedKv.Cli.Backups;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Files;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Data;
using ShardedKv.Storage.Files;

namespace ShardedKv.Cli.Persistence;

/// <summary>The commands that export, import and restore one entity, or one collection.</summary>
/// <param name="ofBackup">Reads from a backup what the command line names.</param>
internal sealed class TransferVerbs(
    HttpRoute export,
    HttpRoute import,
    HttpRoute restore,
    Func<BackupExports, Func<string, string?>, IAsyncEnumerable<ExportLine>> ofBackup)
{
    public static readonly TransferVerbs OfEntity = new(
        RepairRoutes.ExportEntity, RepairRoutes.ImportEntity, RepairRoutes.RestoreEntity,
        (backup, given) => backup.OfEntityAsync(given(QueryNames.Journal)!, given(QueryNames.Id)!));

    public static readonly TransferVerbs OfCollection = new(
        RepairRoutes.ExportCollection, RepairRoutes.ImportCollection, RepairRoutes.RestoreCollection,
        (backup, given) => backup.OfCollectionAsync(given(QueryNames.Collection)!));

    public Command Export()
    {
        var (verb, connection) = (new RouteVerb("export", export), new ConnectionOptions());
        var timeout = SharedOptions.Timeout("How long to try each step.");
        var path = new Option<string?>("--out", "-o")
        {
            Description = "Write to this file instead of standard output. It is replaced once the export is complete.",
            HelpName = "path",
        };
        verb.Command.Options.Add(path);
        connection.AddTo(verb.Command);
        verb.Command.Options.Add(timeout);
        verb.Command.SetAction(async (arguments, cancellation) =>
        {
            var patience = DurationOption.Read("--timeout", arguments.GetValue(timeout)!);
            using var client = new RepairClient(connection.Read(arguments), patience);
            var target = verb.TargetOf(arguments, (QueryNames.Timeout, DataRepairVerb.TimeoutOf(patience)));
            var file = arguments.GetValue(path) is { } named and not "-" ? named : null;
            var records = 0L;
            try
            {
                await (file is null
                    ? CopyAsync(null)
                    : OutputFile.WriteAsync(file, CopyAsync, cancellation)).ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw new OutputException($"The export cannot be written to '{file}': {failure.Message}");
            }

            var summary = $"Exported {DataCall.Counted(records, "record")}.";
            await (file is null ? Console.Error.WriteLineAsync(summary, cancellation) : Output.LineAsync(summary))
                .ConfigureAwait(false);

            Task CopyAsync(Stream? stream) => client.ExportAsync(
                target,
                async (response, stop) =>
                    records = await new ExportCopy(stream).RunAsync(response, stop).ConfigureAwait(false),
                cancellation);
        });
        return verb.Command;
    }

    public Command Import()
    {
        var repair = new DataRepairVerb("import", import);
        var path = new Argument<string>("file") { Description = "The export, or - for standard input." };
        repair.Verb.Command.Arguments.Add(path);
        repair.Verb.Command.SetAction(async (arguments, cancellation) =>
        {
            await using var file = await OpenAsync(InputPath.FileOf(arguments.GetValue(path)), cancellation)
                .ConfigureAwait(false);
            return await repair.RunAsync(arguments, repair.Verb, file, cancellation).ConfigureAwait(false);
        });
        return repair.Verb.Command;
    }

    /// <summary>A node reads only its own target. Any other backup is read here, and imported.</summary>
    public Command Restore()
    {
        var repair = new DataRepairVerb("restore", restore);
        var (verb, backups) = (repair.Verb, new BackupSourceOptions("Without it, the node reads its own target."));
        backups.AddTo(verb.Command);
        verb.Command.SetAction((arguments, cancellation) => TransferVerb.RunAsync(async () =>
        {
            if (backups.Read(arguments) is { Target: null } location)
            {
                return location is { Cluster: null, EncryptionKeyFile: null }
                    ? (ExitCode)await repair.RunAsync(arguments, verb, null, cancellation).ConfigureAwait(false)
                    : throw new UsageException("--of-cluster and --encryption-key-file need --from.");
            }

            await using var file = PrivateFiles.Temporary();
            await ExportBackupAsync(backups, arguments, name => verb.ValueOf(arguments, name), file, cancellation)
                .ConfigureAwait(false);
            return (ExitCode)await repair.RunAsync(
                arguments,
                own => import.TargetWith([.. own, (QueryNames.Mode, verb.ValueOf(arguments, QueryNames.Mode))]), file,
                cancellation).ConfigureAwait(false);
        }));
        return verb.Command;
    }

    /// <summary>An import is sent twice, first for its plan. So what comes from a pipe is kept in a file.</summary>
    private static async Task<Stream> OpenAsync(string? path, CancellationToken cancellation)
    {
        try
        {
            var input = path is null ? Console.OpenStandardInput() : File.OpenRead(path);
            if (input.CanSeek)
            {
                return input;
            }

            await using var closing = input.ConfigureAwait(false);
            var copy = PrivateFiles.Temporary();
            await input.CopyToAsync(copy, cancellation).WaitAsync(cancellation).ConfigureAwait(false);
            return copy;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"The export cannot be read: {failure.Message}");
        }
    }

    private async Task ExportBackupAsync(
        BackupSourceOptions backups, ParseResult arguments, Func<string, string?> given, Stream file,
        CancellationToken cancellation)
    {
        using var source = backups.Open(arguments);
        var stored = await Blocking.RunAsync(
            () => source.Read(given(QueryNames.At), backups.Read(arguments).Cluster, false, cancellation))
            .ConfigureAwait(false);
        try
        {
            await ProgressView.ForConsole().ShowAsync("reading the backup", 0, "rows", async read =>
            {
                var backup = new BackupExports(stored, read, _ => default, cancellation);
                await Console.Error.WriteLineAsync(
                    MessageText.Line($"This reads the {backup.Name} as an export, and imports that."))
                    .ConfigureAwait(false);
                await foreach (var text in ExportFile.WriteAsync(ofBackup(backup, given)).ConfigureAwait(false))
                {
                    await file.WriteAsync(text, cancellation).ConfigureAwait(false);
                }
            }).ConfigureAwait(false);
            await file.FlushAsync(cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not Core.Operations.BackupException
            && DataProblems.Of(failure) is { } problem)
        {
            throw RepairClient.FailureOf(problem.ToDocument());
        }
        catch (IOException failure) when (failure.GetType() == typeof(IOException))
        {
            throw new OutputException($"The export cannot be kept in {Path.GetTempPath()}: {failure.Message}");
        }
    }
}
