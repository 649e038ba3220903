using System.CommandLine;
using ShardedKv.Backups;
using ShardedKv.Core.Operations;

namespace ShardedKv.Cli.Verbs;

/// <summary>The options that say where backups are.</summary>
internal sealed class BackupSourceOptions
{
    private readonly Option<string> _from = new("--from")
    {
        Description = "The directory that `skv backup` wrote, or the target of a cluster's scheduled backups: "
            + "a directory or a URL like s3://bucket/prefix.",
        Required = true,
        HelpName = "path",
    };

    private readonly Option<string?> _keyFile = new("--encryption-key-file")
    {
        Description = "The file with the key of encrypted restore points.",
        HelpName = "path",
    };

    private readonly Option<string?> _cluster = new("--of-cluster")
    {
        Description = "Use only the restore points of the cluster whose id begins with this text.",
        HelpName = "id",
    };

    public void AddTo(Command command)
    {
        command.Options.Add(_from);
        command.Options.Add(_keyFile);
        command.Options.Add(_cluster);
    }

    public string? Cluster(ParseResult arguments) => arguments.GetValue(_cluster);

    /// <param name="alsoRefused">Another option that only restore points have, if it was given.</param>
    /// <returns>Null unless the path may be one that <c>skv backup</c> wrote.</returns>
    /// <exception cref="TransferException">It is no backup, or an option does not apply to it.</exception>
    public BackupDirectory? Directory(ParseResult arguments, string? alsoRefused = null)
    {
        var path = arguments.GetValue(_from)!;
        if (BackupTargets.IsUrl(path) || (!File.Exists(Path.Combine(path, BackupManifest.FileName))
            && System.IO.Directory.Exists(Path.Combine(path, PointName.AllManifests))))
        {
            return null;
        }

        var directory = BackupDirectory.Open(path);
        var refused = alsoRefused ?? new[] { _keyFile, _cluster }
            .FirstOrDefault(option => arguments.GetValue(option) is not null)?.Name;
        return refused is null ? directory : throw new TransferException(
            ExitCode.Usage, $"{refused} is for scheduled backups, and {directory.Path} is a single backup.");
    }

    /// <exception cref="TransferException">The target's address or the key is not valid.</exception>
    public BackupRepository Repository(ParseResult arguments)
    {
        try
        {
            var key = arguments.GetValue(_keyFile) is { } file ? BackupKey.Load(file) : null;
            return new BackupRepository(BackupTargets.Open(arguments.GetValue(_from)!), key);
        }
        catch (BackupException invalid)
        {
            throw new TransferException(ExitCode.Usage, invalid.Message + ".");
        }
    }

    /// <returns>The points of all clusters, the oldest first.</returns>
    /// <exception cref="TransferException">There are none.</exception>
    public static List<PointName> PointsOf(BackupRepository repository, CancellationToken cancellation) =>
        repository.Points(null, cancellation) is [_, ..] points
            ? points
            : throw new TransferException(ExitCode.Refused, $"{repository.Address} has no restore points.");
}
