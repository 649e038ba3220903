using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using ShardedKv.Backups;
using ShardedKv.Cli.Backups;
using ShardedKv.Cli.Progress;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;

namespace ShardedKv.Cli.Verbs;

/// <summary><c>skv restore</c>: a backup into a cluster that runs.</summary>
internal sealed class RestoreVerb
{
    private readonly ConnectionOptions _connection = new();
    private readonly BackupSourceOptions _source = new();

    private readonly Option<string> _timeout = SharedOptions.Timeout(
        "How long to retry while a shard is unavailable, for example during an election.",
        TransferVerb.PatienceDefault);

    private readonly Option<string?> _at = new("--at")
    {
        Description = "Which restore point to use: its id, or a time like 2027-01-31T14:05 (UTC unless it has an "
            + "offset) for the last point until then. The default is the newest.",
        HelpName = "point",
    };

    private readonly Option<string?> _prefix = new("--prefix")
    {
        Description = "Restore only the keys with this prefix.",
        HelpName = "key",
    };

    private readonly Option<bool> _key64 = new("--key64")
    {
        Description = "--prefix is given in base64url (RFC 4648 §5).",
    };

    private readonly Option<string?> _shards = new("--shards")
    {
        Description = "Restore only these shards of the running cluster, such as s3,s7.",
        HelpName = "list",
    };

    private readonly Option<bool> _overwrite = new("--overwrite")
    {
        Description = "Allow restoring into a cluster that has been written to. "
            + "Keys in the backup get the backup's values and revisions; other keys are kept.",
    };

    private readonly Option<bool> _check = new("--check", "--dry-run")
    {
        Description = "Verify the whole backup without restoring it. No cluster is contacted.",
    };

    public static Command Create()
    {
        var verb = new RestoreVerb();
        var command = new Command(
            "restore",
            "Restore a backup into a running cluster. "
            + "skv verifies the backup, loads it, and compares the cluster with it. "
            + "The cluster can have any number of shards. Run the same command again to resume an interrupted restore. "
            + "Exit code 10 means that the backup is damaged and nothing was written.");
        verb._source.AddTo(command);
        Option[] options = [verb._at, verb._prefix, verb._key64, verb._shards, verb._check, verb._overwrite];
        foreach (var option in options)
        {
            command.Options.Add(option);
        }

        verb._connection.AddTo(command);
        command.Options.Add(verb._timeout);
        command.SetAction((arguments, cancellation) =>
            TransferVerb.RunAsync(() => verb.RunAsync(arguments, cancellation)));
        return command;
    }

    private async Task<ExitCode> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var options = _connection.Read(arguments);
        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        var (view, at, prefix) = (ProgressView.ForConsole(), arguments.GetValue(_at), PrefixOf(arguments));
        var shards = arguments.GetValue(_shards)?.Split(',', StringSplitOptions.TrimEntries)
            .Select(name => NumberedName.Read('s', name)).ToHashSet();
        var directory = _source.Directory(arguments, at is null ? null : _at.Name);
        if (shards is not null && directory is null && at is null)
        {
            throw new UsageException(
                "--shards needs --at with a time before the loss. The newest point may already lack their keys.");
        }

        using var repository = directory is null ? _source.Repository(arguments) : null;
        var stored = directory?.Read() ?? RestorePoint.Read(
            repository!,
            PointChoice.Of(BackupSourceOptions.PointsOf(repository!, cancellation), at, _source.Cluster(arguments)),
            cancellation);
        var backup = await VerifiedBackup.OfAsync(stored, prefix, view.ShowAsync, cancellation).ConfigureAwait(false);
        if (prefix is not null && backup.Survey.Rows == 0)
        {
            throw new TransferException(
                ExitCode.Refused, $"{backup.Stored.Name} has no key with the prefix {prefix}. Nothing was changed.");
        }

        await WarnOfGapsAsync(backup).ConfigureAwait(false);
        if (arguments.GetValue(_check))
        {
            await Output.LineAsync(
                $"sound: {backup.Stored.Name} of {PointChoice.Text(backup.Stored.Taken)}, "
                + $"{backup.Survey.Keys} keys in {stored.Shards.Count} shards").ConfigureAwait(false);
            return ExitCode.Ok;
        }

        using var cluster = new ClusterClient(options, patience);
        try
        {
            var run = new RestoreRun(cluster, view.ShowAsync) { Shards = shards };
            return await RestoreAsync(run, backup, arguments.GetValue(_overwrite), cancellation).ConfigureAwait(false);
        }
        catch (BackupException lost) when (lost is BackupTargetException or BackupDamageException)
        {
            throw new TransferException(
                ExitCode.Unavailable, $"the restore is incomplete, because {lost.Message}. {HowToResume(backup)}");
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            throw new TransferException(ExitCode.Failed, $"Interrupted. {HowToResume(backup)}");
        }
    }

    private static string HowToResume(VerifiedBackup backup) =>
        backup.Stored.Point is { } point ? $"To resume, run it again with --at {point}." : "To resume, run it again.";

    private static async Task WarnOfGapsAsync(VerifiedBackup backup)
    {
        const int keysShownMax = 10;
        if (!backup.Stored.IsConsistent)
        {
            await ErrorOutput.WarnAsync(
                "The backup's shards were copied at different instants, so it can have a part of a transaction. "
                + "If it was made with --as-is, it can also lack writes and whole shards.").ConfigureAwait(false);
        }

        if (backup.Survey.Incomplete is [_, ..] keys)
        {
            await ErrorOutput.WarnAsync(
                $"The backup lacks parts of {keys.Count} large values, which cannot be read after a restore: "
                + string.Join(", ", keys.Take(keysShownMax))).ConfigureAwait(false);
        }
    }

    /// <summary>A variable that a script did not set leaves the prefix empty, which must not mean all keys.</summary>
    private Key? PrefixOf(ParseResult arguments) => arguments.GetValue(_prefix) switch
    {
        null => null,
        "" => throw new UsageException("--prefix is empty. Leave it out to restore all keys."),
        var text => SharedOptions.KeyOf(text, arguments.GetValue(_key64)),
    };

    private static async Task<ExitCode> RestoreAsync(
        RestoreRun run, VerifiedBackup backup, bool overwrite, CancellationToken cancellation)
    {
        var watch = Stopwatch.StartNew();
        var result = await run.RunAsync(backup, overwrite, cancellation).ConfigureAwait(false);
        var seconds = watch.Elapsed.TotalSeconds;
        if (run.Shards is not null && result.Rows == 0)
        {
            throw new TransferException(
                ExitCode.Refused, $"{backup.Stored.Name} has no key of these shards. Choose a backup from before the loss.");
        }

        await Output.LineAsync(string.Create(
            CultureInfo.InvariantCulture,
            $"{result.Keys} keys of {backup.Stored.Name} in {result.Shards} shards in {seconds:f1} s "
            + $"({result.Keys / Math.Max(0.001, seconds):f0} keys/s)")).ConfigureAwait(false);
        await Output.LineAsync(Verdict(result)).ConfigureAwait(false);
        return result.Different.IsEmpty ? ExitCode.Ok : ExitCode.Failed;
    }

    /// <summary>In words that fit what could be compared: whole shards, or keys among those of others.</summary>
    internal static string Verdict(RestoreResult result)
    {
        var since = result.Besides.Since;
        var verified = result switch
        {
            { Skipped: 0 } => $"{result.Shards - result.Different.Length} of {result.Shards} shards are equal to the backup",
            { Different.IsEmpty: false } => $"{result.Shards - result.Different.Length} of {result.Shards} shards have what the backup has",
            _ => $"{result.Keys - since} of {result.Keys} keys are as the backup has them"
                + (since == 0 ? "" : $"; clients have changed or deleted the other {since} since, or they expired"),
        };
        return string.Join(
            Environment.NewLine,
            result.Different.Select(shard => $"DIFFERENT: shard {shard.Shard} has {shard.Found}; the backup has {shard.Expected}").Prepend("verified: " + verified));
    }
}
