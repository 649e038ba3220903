namespace ShardedKv.Core.Operations;

/// <summary>Why a backup, a verification or a restore has failed.</summary>
public enum BackupFailure
{
    /// <summary>The cluster or the target did not answer, or has failed. The same call may succeed later.</summary>
    Unavailable,

    /// <summary>An option is not valid, or one is needed to choose among several backups.</summary>
    Invalid,

    /// <summary>There is no such backup, or the cluster does not take it.</summary>
    Refused,

    /// <summary>The backup needs another encryption key, or none.</summary>
    WrongKey,

    /// <summary>A file of the backup is missing, or is not as it was written.</summary>
    Damaged,

    /// <summary>The directory of a single backup cannot be written.</summary>
    Disk,
}

/// <summary>A backup, a verification or a restore has failed. The message says why, and what to do.</summary>
public class BackupException(BackupFailure failure, string message, Exception? cause = null)
    : Exception(message, cause)
{
    public BackupFailure Failure => failure;
}
