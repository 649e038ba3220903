using System.CommandLine;
using System.Globalization;
using ShardedKv.Cli.Backups;
using ShardedKv.Cli.Progress;

namespace ShardedKv.Cli.Verbs;

/// <summary><c>skv restore</c>: a backup into a cluster that runs.</summary>
internal static class RestoreVerb
{
    public static Command Create()
    {
        var connection = new ConnectionOptions();
        var timeout = SharedOptions.Timeout(
            "How long to retry while a shard is unavailable, for example during an election.",
            TransferVerb.PatienceDefault);
        var input = new Option<string>("--from")
        {
            Description = "The backup's directory.",
            Required = true,
            HelpName = "path",
        };
        var overwrite = new Option<bool>("--overwrite")
        {
            Description = "Allow restoring into a cluster that has been written to. "
                + "Keys in the backup get the backup's values and revisions; other keys are kept.",
        };
        var check = new Option<bool>("--check", "--dry-run")
        {
            Description = "Verify the whole backup without restoring it. No cluster is contacted.",
        };
        var command = new Command(
            "restore",
            "Restore a backup into a running cluster. "
            + "skv verifies the backup, loads it, and compares the cluster with it. "
            + "The cluster can have any number of shards. Run the same command again to resume an interrupted restore. "
            + "Exit code 10 means that the backup is damaged and nothing was written.")
        {
            input, check, overwrite,
        };
        connection.AddTo(command);
        command.Options.Add(timeout);
        command.SetAction((arguments, cancellation) => TransferVerb.RunAsync(async () =>
        {
            var (options, patience) = (connection.Read(arguments), DurationOption.Read("--timeout", arguments.GetValue(timeout)!));
            var view = ProgressView.ForConsole();
            if (arguments.GetValue(check))
            {
                return await CheckAsync(arguments.GetValue(input)!, view, cancellation).ConfigureAwait(false);
            }

            using var cluster = new ClusterClient(options, patience);
            return await RunAsync(cluster, arguments.GetValue(input)!, arguments.GetValue(overwrite), view, cancellation).ConfigureAwait(false);
        }));
        return command;
    }

    private static async Task<ExitCode> CheckAsync(string path, ProgressView view, CancellationToken cancellation)
    {
        var backup = await BackupVerification.RunAsync(BackupDirectory.Open(path), view, cancellation).ConfigureAwait(false);
        await Output.LineAsync(string.Create(
            CultureInfo.InvariantCulture,
            $"sound: backup {backup.Manifest.Backup} of {backup.Manifest.Taken:yyyy-MM-dd HH:mm:ss} UTC, {backup.Manifest.Rows} keys in {backup.Manifest.Shards.Length} shards"))
            .ConfigureAwait(false);
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> RunAsync(ClusterClient cluster, string path, bool overwrite, ProgressView view, CancellationToken cancellation)
    {
        var time = TimeProvider.System;
        var backup = await BackupVerification.RunAsync(BackupDirectory.Open(path), view, cancellation).ConfigureAwait(false);
        var began = time.GetTimestamp();
        var result = await new RestoreRun(cluster, view).RunAsync(backup, overwrite, cancellation).ConfigureAwait(false);
        var seconds = time.GetElapsedTime(began).TotalSeconds;
        await Output.LineAsync(string.Create(
            CultureInfo.InvariantCulture,
            $"{result.Rows} keys of backup {backup.Manifest.Backup} in {result.Shards} shards in {seconds:f1} s ({result.Rows / Math.Max(0.001, seconds):f0} keys/s)"))
            .ConfigureAwait(false);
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
            _ => $"{result.Rows - since} of {result.Rows} keys are as the backup has them"
                + (since == 0 ? "" : $"; clients have changed or deleted the other {since} since, or they expired"),
        };
        return string.Join(
            Environment.NewLine,
            result.Different.Select(shard => $"DIFFERENT: shard {shard.Shard} has {shard.Found}; the backup has {shard.Expected}").Prepend("verified: " + verified));
    }
}
