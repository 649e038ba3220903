using System.CommandLine;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;

namespace ShardedKv.Cli.Backups;

/// <summary><c>skv backups resolve</c>: says that a copy of a cluster no longer writes to its target.</summary>
internal static class ResolveBackupsVerb
{
    public static Command Create()
    {
        var options = new BackupSourceOptions();
        var command = new Command(
            "resolve",
            "Confirm that a copy of a cluster no longer writes to its target. The cluster then takes a restore point, "
            + "and deletes expired ones again. Earlier points can be restored only by their ids.");
        options.AddTo(command);
        command.SetAction((arguments, cancellation) => TransferVerb.RunAsync(async () =>
        {
            using var source = options.Open(arguments);
            var clusters = source.ResolveCopies(options.Read(arguments).Cluster, cancellation);
            await Output.LineAsync(clusters is []
                ? "nothing to resolve: no copy has been noticed"
                : $"resolved: the points of {string.Join(", ", clusters)} expire again").ConfigureAwait(false);
            return ExitCode.Ok;
        }));
        return command;
    }
}
