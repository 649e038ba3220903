using System.CommandLine;
using ShardedKv.Backups;
using ShardedKv.Backups.Points;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;
using ShardedKv.Core.Operations;

namespace ShardedKv.Cli.Backups;

/// <summary><c>skv backups shorten</c>: confirms a shorter retention for the restore points that exist.</summary>
internal static class ShortenBackupsVerb
{
    public static Command Create()
    {
        var options = new BackupSourceOptions();
        var keepFor = new Option<string>("--keep-for")
        {
            Description = "The new value of sharded-kv.backup.keep-for, such as 12h or 3d.",
            Required = true,
            HelpName = "duration",
        };
        var command = new Command(
            "shorten",
            "Confirm that a shorter sharded-kv.backup.keep-for also applies to the restore points that exist. "
            + "Otherwise each point expires by the setting under which it was taken.");
        options.AddTo(command);
        command.Options.Add(keepFor);
        command.SetAction((arguments, cancellation) => TransferVerb.RunAsync(async () =>
        {
            var text = arguments.GetValue(keepFor)!;
            var time = DurationOption.Read(text, TimeSpan.MaxValue) ?? throw new BackupException(
                BackupFailure.Invalid,
                $"{keepFor.Name} takes a whole number with a unit, such as 12h or 3d, not '{text}'.");
            using var source = options.Open(arguments);
            var points = PointChoice.OfCluster(source.Points(cancellation), options.Read(arguments).Cluster).ToList();
            if (points.DistinctBy(point => point.Cluster).ToList() is not [{ Cluster: var cluster }])
            {
                throw new BackupException(
                    BackupFailure.Invalid, $"give {source.Names.Cluster} with the id of exactly one cluster.");
            }

            var retention = new Retention(source.Repository.Target, cluster, cancellation);
            var count = points.Count(point => retention.Of(point) > time);
            if (count > 0)
            {
                retention.Shorten(time);
            }

            await Output.LineAsync(count == 0
                ? $"nothing to shorten: no restore point was taken under a keep-for of more than {text}"
                : $"shortened: {count} restore points now expire after {text}, unless the cluster's keep-for is "
                    + "longer; it notices that at its next point").ConfigureAwait(false);
            return ExitCode.Ok;
        }));
        return command;
    }
}
