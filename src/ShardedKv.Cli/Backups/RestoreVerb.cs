using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using ShardedKv.Backups.Points;
using ShardedKv.Backups.Restoring;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;

namespace ShardedKv.Cli.Backups;

/// <summary><c>skv restore</c>: a backup into a cluster that runs.</summary>
internal sealed class RestoreVerb
{
    private readonly ConnectionOptions _connection = new();
    private readonly BackupSourceOptions _source = new("Only --abandon needs none.");

    private readonly Option<string> _timeout = SharedOptions.Timeout(
        "How long to retry while a shard is unavailable, for example during an election.",
        TransferVerb.PatienceDefault);

    private readonly Option<string?> _at = new("--at")
    {
        Description = "Which restore point to use: its id, or a time like 2027-01-31T14:05 (UTC unless it has an "
            + "offset) for the last point until then. The default is the newest. "
            + "Times are those of the node that took the point. If its clock was wrong, give the id; 'skv backups' "
            + "lists the points in their true order.",
        HelpName = "point",
    };

    private readonly Option<string?> _prefix = new("--prefix")
    {
        Description = "Restore only the keys with this prefix. "
            + "A damaged shard of a restore point then matters only if it has such a key.",
        HelpName = "key",
    };

    private readonly Option<bool> _key64 = new("--key64")
    {
        Description = "--prefix is given in base64url (RFC 4648 §5).",
    };

    private readonly Option<string?> _shards = new("--shards")
    {
        Description = "Restore only these shards of the running cluster, such as s3,s7. "
            + "For restore points, this needs --at. Damage in other shards does not matter.",
        HelpName = "list",
    };

    private readonly Option<bool> _overwrite = new("--overwrite")
    {
        Description = "Allow restoring into a cluster that has data. "
            + "Keys in the backup get the backup's values and revisions; other keys are kept.",
    };

    private readonly Option<bool> _skipDamaged = new("--skip-damaged")
    {
        Description = "Leave out the backup's damaged shards, and name what is lost. The exit code is then 1.",
    };

    private readonly Option<bool> _users = new("--users")
    {
        Description = "Also restore the users, roles and tokens, and end all sessions. Revoked credentials can return. "
            + "Replacing other users than your own needs --overwrite. This needs the permission administer.",
    };

    private readonly Option<bool> _paused = new("--paused")
    {
        Description = "Pause the backup's reminders, and its projections with outside effects, so that a copy sends "
            + "nothing. Each stays paused until you resume it.",
    };

    private readonly Option<bool> _abandon = new("--abandon")
    {
        Description = "Give up an interrupted restore for which the cluster waits. It then serves the part that is "
            + "restored, whose events, read models and large values can be incomplete.",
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
            + "An application that has just started waits meanwhile, and then goes on from the restored state. "
            + "The cluster can have any number of shards. Run the same command again to resume an interrupted restore. "
            + "Exit code 10 means that the backup is damaged and nothing was written. "
            + "Requests have up to 512 KiB, or 64 KiB if the cluster is in use, and get smaller if a proxy refuses "
            + "them. A larger value is sent whole, so a proxy must allow bodies of 1,029 KiB.");
        verb._source.AddTo(command);
        Option[] options =
        [
            verb._at, verb._prefix, verb._key64, verb._shards, verb._check, verb._overwrite, verb._skipDamaged,
            verb._users, verb._paused, verb._abandon,
        ];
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
        var connection = _connection.Read(arguments);
        var patience = DurationOption.Read("--timeout", arguments.GetValue(_timeout)!);
        if (arguments.GetValue(_abandon))
        {
            return arguments.GetValue(_check)
                ? throw new UsageException("--check contacts no cluster, so it does not go with --abandon.")
                : await AbandonAsync(new ClusterClient(connection, patience), cancellation).ConfigureAwait(false);
        }

        var options = new RestoreOptions
        {
            From = _source.Read(arguments) is { Target: not null } from
                ? from
                : throw new UsageException("Option '--from' is required."),
            At = arguments.GetValue(_at),
            Prefix = PrefixOf(arguments),
            Shards = arguments.GetValue(_shards)?.Split(',', StringSplitOptions.TrimEntries)
                .Select(name => new ShardId(NumberedName.Read('s', name))).ToList(),
            Overwrite = arguments.GetValue(_overwrite),
            SkipDamaged = arguments.GetValue(_skipDamaged),
            Users = arguments.GetValue(_users),
            Paused = arguments.GetValue(_paused),
        };
        using var source = _source.Open(arguments);
        using var cluster = arguments.GetValue(_check) ? null : new ClusterClient(connection, patience);
        var job = new RestoreJob(source, options, ProgressView.ForConsole().ShowAsync, ErrorOutput.WarnAsync)
        {
            RecordOrigin = (point, ancestors) => cluster!.RecordOriginAsync(point, ancestors, cancellation),
        };
        var backup = await job.VerifyAsync(cluster, cancellation).ConfigureAwait(false);
        if (backup.Lost is { } lost)
        {
            await ErrorOutput.WarnAsync($"The backup is damaged. {lost}.").ConfigureAwait(false);
        }

        if (cluster is null)
        {
            await Output.LineAsync(
                $"{(backup.Lost is null ? "sound" : "sound in part")}: {backup.Stored.Name} of "
                + $"{PointChoice.Text(backup.Stored.Taken)}, "
                + $"{backup.Survey.Keys} keys in {backup.Stored.Shards.Count} shards"
                + (backup.Stored.Access is null ? "" : ", with users, roles and tokens")).ConfigureAwait(false);
            return backup.Lost is null ? ExitCode.Ok : ExitCode.Failed;
        }

        try
        {
            return await RestoreAsync(job, backup, cluster, cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            throw new TransferException(ExitCode.Failed, $"Interrupted. {job.HowToResume(backup)}");
        }
    }

    private static async Task<ExitCode> AbandonAsync(ClusterClient cluster, CancellationToken cancellation)
    {
        using (cluster)
        {
            var held = (await cluster.ConfigurationAsync(cancellation).ConfigureAwait(false)).HeldFor;
            await (held is null ? Task.CompletedTask : cluster.HoldAsync(held, isOn: false, cancellation))
                .ConfigureAwait(false);
            await Output.LineAsync(held switch
            {
                null => "The cluster does not wait for `skv restore`.",
                "" => "The cluster serves again. Nothing had been restored.",
                _ => $"The cluster serves again, with a part of the backup {held}. Its events, read models and large "
                    + "values can be incomplete. For a whole copy, restore again into empty data directories.",
            }).ConfigureAwait(false);
            return ExitCode.Ok;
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
        RestoreJob job, VerifiedBackup backup, ClusterClient cluster, CancellationToken cancellation)
    {
        var watch = Stopwatch.StartNew();
        var result = await job.LoadAsync(backup, cluster, cancellation).ConfigureAwait(false);
        var seconds = watch.Elapsed.TotalSeconds;
        await Output.LineAsync(string.Create(
            CultureInfo.InvariantCulture,
            $"{result.Keys} keys of {backup.Stored.Name} in {result.Shards} shards in {seconds:f1} s "
            + $"({result.Keys / Math.Max(0.001, seconds):f0} keys/s)")).ConfigureAwait(false);
        await Output.LineAsync(Verdict(result) + (backup.Lost is null ? "" : ", without its damaged shards"))
            .ConfigureAwait(false);
        if (job.UsersLeftOut(backup) is { } hint)
        {
            await ErrorOutput.LineAsync(hint).ConfigureAwait(false);
        }

        return result.Different.IsEmpty && backup.Lost is null ? ExitCode.Ok : ExitCode.Failed;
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
