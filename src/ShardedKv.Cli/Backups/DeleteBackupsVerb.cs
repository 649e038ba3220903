using System.CommandLine;
using ShardedKv.Backups;
using ShardedKv.Backups.Restoring;
using ShardedKv.Cli.Terminal;
using ShardedKv.Cli.Verbs;

namespace ShardedKv.Cli.Backups;

/// <summary><c>skv backups delete</c>: deletes restore points.</summary>
internal sealed class DeleteBackupsVerb
{
    private readonly BackupSourceOptions _source = new();

    private readonly Argument<string[]> _points = new("point")
    {
        Description = "The ids of the restore points to delete.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string?> _before = new("--before")
    {
        Description = "Delete the points before this one: its id, or a time for the last point until then.",
        HelpName = "point",
    };

    private readonly Option<bool> _all = new("--all")
    {
        Description = "Delete all points of the cluster that --of-cluster names.",
    };

    private readonly Option<bool> _force = new("--force")
    {
        Description = "Also delete points that a backup or a restore had marked as in use when it crashed. "
            + "The cluster removes such a mark by itself after ten minutes or more.",
    };

    private readonly Option<bool> _dryRun = new("--dry-run")
    {
        Description = "List the points that would be deleted, and delete nothing.",
    };

    public static Command Create()
    {
        var verb = new DeleteBackupsVerb();
        var command = new Command(
            "delete",
            "Delete restore points, and the files that no other point needs. No cluster is contacted, "
            + "and backups and restores may run meanwhile.")
        {
            verb._points, verb._before, verb._all, verb._force, verb._dryRun,
        };
        verb._source.AddTo(command);
        command.SetAction((arguments, cancellation) =>
            TransferVerb.RunAsync(() => verb.RunAsync(arguments, cancellation)));
        return command;
    }

    private async Task<ExitCode> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var ids = arguments.GetValue(_points) ?? [];
        var (before, all) = (arguments.GetValue(_before), arguments.GetValue(_all));
        if (new[] { ids.Length > 0, before is not null, all }.Count(isGiven => isGiven) != 1)
        {
            throw new UsageException("Give either the ids of points, or --before, or --all.");
        }

        using var source = _source.Open(arguments, OptionNames.CommandLine with { At = _before.Name });
        var deletion = new PointDeletion(source, _source.Read(arguments).Cluster, cancellation);
        var points = all ? deletion.All() : before is null ? deletion.Named(ids) : deletion.Before(before);
        if (arguments.GetValue(_dryRun))
        {
            foreach (var point in points)
            {
                await Output.LineAsync($"would delete {point.Id}").ConfigureAwait(false);
            }

            return ExitCode.Ok;
        }

        var obstacle = deletion.Delete(points, arguments.GetValue(_force));
        await Output.LineAsync($"deleted {points.Count} restore points").ConfigureAwait(false);
        if (obstacle is not null)
        {
            await ErrorOutput.WarnAsync($"Their files stay until a later deletion, because {obstacle}.")
                .ConfigureAwait(false);
        }

        return ExitCode.Ok;
    }
}
