using System.CommandLine;
using ShardedKv.Backups;
using ShardedKv.Backups.Restoring;
using ShardedKv.Core.Operations;

namespace ShardedKv.Cli.Backups;

/// <summary>The options that say where backups are.</summary>
/// <param name="whenAbsent">Says what happens without them; null if they are required.</param>
internal sealed class BackupSourceOptions(string? whenAbsent = null)
{
    private readonly Option<string> _from = new("--from")
    {
        Description = "The directory that `skv backup` wrote, or the target of a cluster's scheduled backups: "
            + "a directory or a URL like s3://bucket/prefix." + (whenAbsent is null ? "" : $" {whenAbsent}"),
        Required = whenAbsent is null,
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

    public BackupLocation Read(ParseResult arguments) => new()
    {
        Target = arguments.GetValue(_from),
        EncryptionKeyFile = arguments.GetValue(_keyFile),
        Cluster = arguments.GetValue(_cluster),
    };

    /// <exception cref="BackupException">The target's address or the key is not valid.</exception>
    public BackupSource Open(ParseResult arguments, OptionNames? names = null)
    {
        var location = Read(arguments);
        var source = BackupSource.Open(
            location.Target!, location.EncryptionKeyFile, null, names ?? OptionNames.CommandLine);
        return source.IsSingle && location.EncryptionKeyFile is not null
            ? throw new BackupException(
                BackupFailure.Invalid,
                $"{_keyFile.Name} is for scheduled backups, and {source.Repository.Address} is a single backup.")
            : source;
    }
}
