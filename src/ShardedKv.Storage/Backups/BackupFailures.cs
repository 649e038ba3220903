namespace ShardedKv.Storage.Backups;

/// <summary>A restore point cannot be written or read. The message says why, in words for the operator.</summary>
internal class BackupException(string message, Exception? cause = null) : Exception(message, cause);

/// <summary>The target cannot be reached, or has refused.</summary>
internal sealed class BackupTargetException(string message, Exception? cause = null) : BackupException(message, cause);

/// <summary>A key cannot be read, or a file needs another key or none.</summary>
/// <param name="fault">Completes a sentence about the file.</param>
internal sealed class BackupKeyException(string file, string fault) : BackupException($"{file} {fault}")
{
    public string Fault => fault;
}

/// <summary>A file is missing, or is not as it was written.</summary>
internal sealed class BackupDamageException(string file, long position, string reason)
    : BackupException($"{file} is damaged at byte {position}: {reason}");
