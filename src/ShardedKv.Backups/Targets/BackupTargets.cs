using ShardedKv.Storage.Files;

namespace ShardedKv.Backups.Targets;

/// <summary>Opens a target by its address, without contacting it.</summary>
internal static class BackupTargets
{
    /// <summary>It is in a package of its own, so that other applications do not get the AWS SDK.</summary>
    private const string S3Type = "ShardedKv.S3.S3Target, ShardedKv.S3";

    /// <param name="address">A path, or a URL like <c>s3://bucket/prefix</c>.</param>
    /// <exception cref="BackupTargetException">The address is not valid, or needs a package that is missing.
    /// </exception>
    public static IBackupTarget Open(string address)
    {
        if (!IsUrl(address))
        {
            var given = GivenPath.Of(address);
            return (FileFailures.MistakeIn(address) ?? given.Fault) is { } mistake
                ? throw new BackupTargetException(mistake)
                : address.Length > 0 && !address.Contains('\0', StringComparison.Ordinal)
                ? new DirectoryTarget(Path.TrimEndingDirectorySeparator(Path.GetFullPath(given.Path)))
                : throw new BackupTargetException("the path is empty or not valid");
        }

        var location = S3Address.Parse(address);
        return Type.GetType(S3Type) is { } type
            ? (IBackupTarget)Activator.CreateInstance(type, location)!
            : throw new BackupTargetException("a target in S3 needs the package ShardedKv.S3 in the application");
    }

    public static bool IsUrl(string address) => address.Contains("://", StringComparison.Ordinal);
}
