using System.CommandLine;
using System.Globalization;
using ShardedKv.Backups.Single;
using ShardedKv.Backups.Writing;
using ShardedKv.Cli.Credentials;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Progress;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Client;

namespace ShardedKv.Cli.Backups;

/// <summary><c>skv backup</c>: every shard into a directory, while the cluster serves.</summary>
internal static class BackupVerb
{
    public static Command Create()
    {
        var connection = new ConnectionOptions();
        var timeout = SharedOptions.Timeout(
            "How long to retry while a shard is unavailable, for example during an election.",
            TransferVerb.PatienceDefault);
        var output = new Option<string>("--out", "-o")
        {
            Description = "The directory to write the backup to. It must be new or empty.",
            Required = true,
            HelpName = "path",
        };
        var shardByShard = new Option<bool>("--shard-by-shard")
        {
            Description = "Hold no writes back, and copy each shard at a different instant. "
                + "The backup can then have a part of a transaction. "
                + "skv also works this way, with a warning, if a node is too old to fix one instant or a proxy "
                + "forbids POST /v1/cuts. If a large value is then incomplete, skv names its key and exits with "
                + "code 1.",
        };
        var asIs = new Option<bool>("--as-is")
        {
            Description = "Copy what the node at --address has, even without a majority. "
                + "The backup can then lack acknowledged writes and whole shards.",
        };
        var users = new Option<bool>("--users")
        {
            Description = "Also save the users, roles and tokens. The backup is not encrypted, and then has the "
                + "hashes of passwords. This needs the permission administer.",
        };
        var command = new Command(
            "backup",
            "Back up a running cluster to a new directory. The backup has every key with its revision, "
            + "as of one instant, and includes every write that was acknowledged before the command started. "
            + "The node at --address relays the shards of the other nodes. Four backups can run at once, and "
            + "another waits until --timeout. If a node restarts, the backup starts again, up to nine times. A "
            + "backup that fails empties its directory.")
        {
            output,
            shardByShard,
            asIs,
            users,
        };
        connection.AddTo(command);
        command.Options.Add(timeout);
        command.SetAction((arguments, cancellation) => TransferVerb.RunAsync(
            () => RunAsync(
                arguments.GetValue(output)!, arguments.GetValue(shardByShard), arguments.GetValue(asIs),
                arguments.GetValue(users), connection.Read(arguments),
                DurationOption.Read("--timeout", arguments.GetValue(timeout)!), cancellation)));
        return command;
    }

    private static async Task<ExitCode> RunAsync(
        string path, bool isShardByShard, bool isAsIs, bool withUsers, KvClientOptions options, TimeSpan patience,
        CancellationToken cancellation)
    {
        if (isAsIs && options.Nodes.Count > 1)
        {
            throw new UsageException("--as-is copies one node. Give only its address with --address.");
        }

        var time = TimeProvider.System;
        var began = time.GetTimestamp();
        using var cluster = new ClusterClient(options, patience)
        {
            Warn = ErrorOutput.WarnAsync,
            IsShardByShard = isShardByShard,
            IsAsIs = isAsIs,
        };
        var layout = new SingleLayout(cluster, BackupDirectory.Create(path))
        {
            Access = withUsers ? await cluster.SaveUsersAsync(cancellation).ConfigureAwait(false) : null,
        };
        var manifest = await new BackupWriter(cluster, ProgressView.ForConsole().ShowAsync, cluster.Warn)
            .RunAsync(layout, cancellation).ConfigureAwait(false);
        await Output.LineAsync(string.Create(
            CultureInfo.InvariantCulture,
            $"{manifest.Keys} keys in {manifest.Shards.Length} shards, {manifest.Shards.Sum(file => file.Bytes)} bytes, "
            + $"in {time.GetElapsedTime(began).TotalSeconds:f1} s: backup {manifest.Backup} in {Path.GetFullPath(path)}")).ConfigureAwait(false);
        if (await cluster.HasEncryptionKeyAsync(cancellation).ConfigureAwait(false))
        {
            await ErrorOutput.WarnAsync(BackupDirectory.NotEncrypted).ConfigureAwait(false);
        }

        foreach (var key in layout.Incomplete)
        {
            await ErrorOutput.LineAsync($"The backup is missing parts of the large value of {key}" + (isAsIs
                ? ", which this node does not have."
                : ". If it was replaced or deleted while the backup was running, run the backup again. "
                    + "If a recovery or an abandoned restore has lost its parts, restore or delete the key."))
                .ConfigureAwait(false);
        }

        if (!cluster.Absent.IsEmpty)
        {
            await ErrorOutput.LineAsync(
                $"The backup has no keys of {string.Join(", ", cluster.Absent.Order())}, which this node does not have.")
                .ConfigureAwait(false);
        }

        return layout.Incomplete.Count == 0 && cluster.Absent.IsEmpty ? ExitCode.Ok : ExitCode.Failed;
    }
}
