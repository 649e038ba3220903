using ShardedKv.Actors.Administration;
using ShardedKv.Actors.Backups;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Status;
using ShardedKv.Backups;
using ShardedKv.Backups.Restoring;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Status;
using ShardedKv.Http.Json;

namespace ShardedKv.Node.Door;

/// <summary>The store as the HTTP interface sees it: the contracts that every program has, and what only a node can
/// tell of itself. The defaults are the answers of an application that stores no data.</summary>
internal interface IStoreDoor : IKvStore, IClusterOperator
{
    private const string NoData = "this node stores no data; ask one that does";

    /// <summary>Why only a restart of the process can help, or null if it needs none. This never waits.</summary>
    string? RestartReason => null;

    /// <summary>The nodes that serve HTTP, as far as this one knows without asking them.</summary>
    IEnumerable<NodeRecord> HttpNodes => [];

    /// <summary>The hashes of the keys that this node leads, in ascending order, and how keys are hashed.</summary>
    (IEnumerable<RoutingRange> Ranges, KeyHashing Hashing)? Led => null;

    /// <summary>Fetches the exports of nodes that HTTP does not reach.</summary>
    RelayedExports? RelayedExports => null;

    /// <summary>Whether requests can be served now. It is cheap, and may be asked often.</summary>
    Task<NodeHealth> HealthAsync();

    /// <summary>This node's instruments in the text format of Prometheus.</summary>
    Task<byte[]> MetricsAsync();

    /// <returns>Null if the cluster has a change with this id already, which is then past planning.</returns>
    /// <exception cref="TimeoutException">The cluster's state is not known.</exception>
    Task<ChangePlan?> PlanAsync(RequestId id, OperationBody change) => throw new TimeoutException(NoData);

    /// <summary>Exports a shard from this node's replica.</summary>
    /// <param name="cut">Null for the shard as it is now.</param>
    /// <param name="isAsIs">Exports what the node's own store has, without a majority.</param>
    Task<ExportAnswer> ExportAsync(ShardId shard, CutPlace? cut, bool isAsIs, TimeSpan deadline) =>
        Task.FromResult<ExportAnswer>(new ExportAnswer.NoSuchShard());

    /// <inheritdoc cref="NodeInspector.HotKeysAsync"/>
    Task<(IEnumerable<HotKey> Keys, NodeName[] Missing)> HotKeysAsync(KeyRange range, CancellationToken cancellation) =>
        Task.FromResult<(IEnumerable<HotKey>, NodeName[])>(([], []));

    /// <inheritdoc cref="NodeInspector.SettingsAsync"/>
    Task<SettingsDocument?> SettingsAsync(NodeName? name, CancellationToken cancellation) =>
        throw new TimeoutException(NoData);

    /// <inheritdoc cref="BackupReport.ReadAsync"/>
    Task<BackupsDocument?> BackupsAsync(CancellationToken cancellation) => Task.FromResult<BackupsDocument?>(null);

    /// <exception cref="BackupException">The restore point could not be taken.</exception>
    Task<RestorePointDocument> TakePointAsync(bool isFull, CancellationToken cancellation) =>
        throw new BackupException(BackupFailure.Refused, NoData);

    /// <summary>Opens the target of the cluster's scheduled backups, with the node's key.</summary>
    /// <returns>Null if there is none.</returns>
    BackupSource? OpenBackups(OptionNames names) => null;

    /// <summary>Records which backup the cluster was restored from, or is being restored from.</summary>
    /// <returns>Null if it is recorded, and otherwise the failure.</returns>
    Task<KvReply?> RecordOriginAsync(OriginDocument origin, CancellationToken cancellation) =>
        Task.FromResult<KvReply?>(new Rejected(RejectReason.FeatureLevel, NoData));
}
