using ShardedKv.Actors.Administration;
using ShardedKv.Actors.Backups;
using ShardedKv.Backups;
using ShardedKv.Backups.Restoring;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Status;
using ShardedKv.Http.Json;

namespace ShardedKv.Node.Door;

/// <summary>A door that can ask the cluster's nodes about themselves.</summary>
internal interface IInspectsNodes
{
    /// <inheritdoc cref="NodeInspector.HotKeysAsync"/>
    Task<(IEnumerable<HotKey> Keys, NodeName[] Missing)> HotKeysAsync(KeyRange range, CancellationToken cancellation);

    /// <inheritdoc cref="NodeInspector.SettingsAsync"/>
    Task<SettingsDocument?> SettingsAsync(NodeName? name, CancellationToken cancellation);

    /// <inheritdoc cref="BackupReport.ReadAsync"/>
    Task<BackupsDocument?> BackupsAsync(CancellationToken cancellation);

    /// <exception cref="BackupException">The restore point could not be taken.</exception>
    Task<RestorePointDocument> TakePointAsync(bool isFull, CancellationToken cancellation);

    /// <summary>The target of the cluster's scheduled backups, with the node's key.</summary>
    /// <returns>Null if there is none.</returns>
    BackupSource? OpenBackups(OptionNames names);
}
