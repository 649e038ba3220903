namespace ShardedKv.Storage;

/// <summary>Why a data directory is not opened, or does not take a change.</summary>
public enum DataDirectoryRefusal
{
    /// <summary>It cannot be created, read or written.</summary>
    Unwritable,

    /// <summary>Another process, or another part of this one, has it open.</summary>
    LockedByAnotherProcess,

    /// <summary>Made by another version, or no data directory at all.</summary>
    UnknownFormat,

    /// <summary>It belongs to a node of another name.</summary>
    OtherNode,

    /// <summary>It belongs to another cluster, or to this one by another record.</summary>
    OtherCluster,

    /// <summary>What is in it contradicts itself or fails its checksum.</summary>
    Damaged,

    /// <summary>The replica's number is at or below the highest that was removed here.</summary>
    Tombstoned,

    /// <summary>Its file system keeps no locks, so that two nodes could open it at once.</summary>
    NotLockable,
}
