namespace ShardedKv.Engine.Drivers;

/// <summary>The reason why a replica stopped while its node kept running. It decides how the replica is restarted; see
/// <see cref="Restart"/>.</summary>
internal enum StopCause
{
    /// <summary>An invariant was violated, or the cause is unknown. The same fault could strike again and affect other
    /// data.</summary>
    Broken = 1,

    /// <summary>A write to the Raft log failed because of an I/O error or a full disk, but the log's content is
    /// known.</summary>
    JournalRefused = 2,

    /// <summary>An fsync of the Raft log failed. Pages that never reached the disk may still read back as written, and
    /// a second fsync may falsely succeed.</summary>
    JournalNotSynced = 3,

    /// <summary>The Raft log cannot be read back.</summary>
    JournalDamaged = 4,

    /// <summary>A write or flush of the store failed. Its file is as the last flush left it, and the Raft log has the
    /// later entries.</summary>
    StoreRefused = 5,

    /// <summary>A page or row of the store fails its checksum, or one of its files is missing.</summary>
    StoreDamaged = 6,

    /// <summary>The store's content is not what applying the log should have produced, according to a majority of the
    /// replicas or to the store's own hashes.</summary>
    StateDiffers = 7,

    /// <summary>The store's position is before the start of the log. The store was lost, or was copied from a replica
    /// that was behind.</summary>
    StoreBehind = 8,

    /// <summary>The store has a format that this version does not know, or belongs to another group. There is no sign
    /// that it is damaged.</summary>
    StoreUnknown = 9,

    /// <summary>The process lacked file descriptors, memory or threads. What is on the disk is intact.</summary>
    ResourceShortage = 10,
}
