namespace ShardedKv.Core.Operations;

/// <summary>Where to read backups from. The default is the node's own target, with its own key.</summary>
public sealed record BackupLocation
{
    /// <summary>The target of scheduled backups, or the directory of a single backup. Null means
    /// <c>sharded-kv.backup.target</c>.</summary>
    public string? Target { get; init; }

    /// <summary>The file with the key of encrypted restore points. Null means the node's own key for its own target,
    /// and no key for any other.</summary>
    public string? EncryptionKeyFile { get; init; }

    /// <summary>Uses only the restore points of the cluster whose id begins with this text.</summary>
    public string? Cluster { get; init; }
}
