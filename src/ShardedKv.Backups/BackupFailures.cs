using ShardedKv.Backups.Points;

namespace ShardedKv.Backups;

/// <summary>The target cannot be reached, or has refused.</summary>
internal sealed class BackupTargetException(string message, Exception? cause = null)
    : BackupException(BackupFailure.Unavailable, message, cause)
{
    /// <summary>The address of the file that a <see cref="FrameReader"/> could not read; otherwise null.</summary>
    public string? File { get; set; }
}

/// <summary>A key cannot be read, or a file needs another key or none.</summary>
/// <param name="fault">Completes a sentence about the file.</param>
internal sealed class BackupKeyException(string file, string fault)
    : BackupException(BackupFailure.WrongKey, $"{file} {fault}")
{
    public string Fault => fault;
}

/// <summary>A file is missing, or is not as it was written.</summary>
internal sealed class BackupDamageException(string file, long position, string reason)
    : BackupException(BackupFailure.Damaged, $"{file} is damaged at byte {position}: {reason}")
{
    public string File => file;

    /// <param name="consequence">Whole sentences, the last without its full stop.</param>
    public BackupDamageException With(string consequence) => new(file, position, $"{reason.TrimEnd('.')}. {consequence}");
}

/// <summary>A shard can no longer be had as it was at the instant of a backup's cut.</summary>
internal sealed class CutLostException(string message) : BackupException(BackupFailure.Unavailable, message);
