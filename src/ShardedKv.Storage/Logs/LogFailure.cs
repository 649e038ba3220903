namespace ShardedKv.Storage;

/// <summary>The reason for a <see cref="LogException"/>.</summary>
public enum LogFailure
{
    /// <summary>The disk is full. None of the write was stored, and the log will try later writes.</summary>
    DiskFull,

    /// <summary>A read or write of the disk failed. None of the write was stored.</summary>
    InputOutput,

    /// <summary>
    /// A flush to disk (fsync) failed. The log stays stopped until it is repaired, because data that was never flushed
    /// could otherwise be read back as if it were durable.
    /// </summary>
    SyncFailed,

    /// <summary>A file is corrupt.</summary>
    Damaged,

    /// <summary>A file was written by an incompatible version.</summary>
    UnknownFormat,

    /// <summary>Another process, or another part of this process, has the log open.</summary>
    InUse,

    /// <summary>The write is larger than the log allows.</summary>
    TooLarge,

    /// <summary>
    /// The persistence id is empty or too long, or has an unpaired surrogate, which could make two ids collide.
    /// </summary>
    BadPersistenceId,

    /// <summary>
    /// A sequence number did not increase, or an earlier write for the persistence id failed and its events have not
    /// been read again since.
    /// </summary>
    OutOfOrder,

    /// <summary>Too many writes are already waiting for the disk.</summary>
    QueueFull,

    /// <summary>The log is closed, or an earlier failure has stopped it.</summary>
    Stopped,
}
