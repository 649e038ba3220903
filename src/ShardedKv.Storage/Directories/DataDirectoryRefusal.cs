namespace ShardedKv.Storage;

/// <summary>The reason why a data directory cannot be opened or changed.</summary>
public enum DataDirectoryRefusal
{
    /// <summary>The directory cannot be created, read or written.</summary>
    Unwritable,

    /// <summary>Another process, or another node in this process, has the directory open.</summary>
    LockedByAnotherProcess,

    /// <summary>The directory was written by an incompatible version, or is not a data directory.</summary>
    UnknownFormat,

    /// <summary>The directory belongs to a node with a different name.</summary>
    OtherNode,

    /// <summary>
    /// The directory belongs to a different cluster, or has a different record of this cluster's creation.
    /// </summary>
    OtherCluster,

    /// <summary>The directory's contents are inconsistent or fail a checksum.</summary>
    Damaged,

    /// <summary>
    /// A replica cannot be created, because one with the same or a higher number was already removed from this
    /// directory.
    /// </summary>
    Tombstoned,

    /// <summary>The file system does not support locks, so two nodes could open the directory at once.</summary>
    NotLockable,
}
