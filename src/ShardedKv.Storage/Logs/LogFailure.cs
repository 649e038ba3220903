namespace ShardedKv.Storage;

/// <summary>Why the log refuses, as far as it changes what the caller does.</summary>
public enum LogFailure
{
    /// <summary>No space. Nothing of the write is kept; the next one is tried.</summary>
    DiskFull,

    /// <summary>The disk refused a read or a write. Nothing of the write is kept.</summary>
    InputOutput,

    /// <summary>A sync failed: the log stays down until it is repaired, because what was never synced may read back as if it were.</summary>
    SyncFailed,

    /// <summary>A file is not what was written.</summary>
    Damaged,

    /// <summary>Another version wrote the file.</summary>
    UnknownFormat,

    /// <summary>Another process, or another part of this one, has the log open.</summary>
    InUse,

    /// <summary>The write is larger than the log takes.</summary>
    TooLarge,

    /// <summary>The persistence id is empty, too long, or has half a character, under which two could meet.</summary>
    BadPersistenceId,

    /// <summary>A sequence number does not rise, or a write of the persistence id failed and it was not read again since.</summary>
    OutOfOrder,

    /// <summary>Too much waits for the disk already.</summary>
    QueueFull,

    /// <summary>An earlier failure stopped the log, or it is closed.</summary>
    Stopped,
}
