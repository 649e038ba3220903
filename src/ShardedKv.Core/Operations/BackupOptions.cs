namespace ShardedKv.Core.Operations;

/// <summary>What kind of backup to make. The default is a restore point in <c>sharded-kv.backup.target</c>.</summary>
public sealed record BackupOptions
{
    /// <summary>Copies every shard in full, so that the restore point needs no file of an earlier one.</summary>
    public bool Full { get; init; }

    /// <summary>Makes a single backup in this directory on the caller's machine instead. It must be new or empty.
    /// </summary>
    public string? Directory { get; init; }

    /// <summary>Saves the users, roles and tokens, with the hashes of their secrets, even if the backup is not
    /// encrypted. An encrypted restore point always has them.</summary>
    public bool Users { get; init; }
}
