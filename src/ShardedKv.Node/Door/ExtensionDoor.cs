using Akka.Actor;
using ShardedKv.Actors;
using ShardedKv.Actors.Backups;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Status;
using ShardedKv.Backups;
using ShardedKv.Backups.Restoring;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Status;
using ShardedKv.Engine.Controller;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Json;
using ShardedKv.Node.Metrics;

namespace ShardedKv.Node.Door;

/// <summary>The door of this process's actor system.</summary>
internal sealed class ExtensionDoor(ShardedKvExtension extension) : IStoreDoor, IStoreInternals, IDisposable
{
    private readonly MeterCollector _metrics = new(extension.Meter);

    /// <inheritdoc />
    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) =>
        extension.AskAsync(
            request is Restore part ? part with { PassesHold = extension.Origin.TakesHeldRows } : request,
            deadline ?? extension.Settings.Region.Deadline, RequestDoor.Http, cancellation);

    /// <inheritdoc />
    public Task<ClusterStatus> StatusAsync(TimeSpan wait) => extension.Operator.StatusAsync(wait);

    /// <inheritdoc />
    public Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait) => extension.Operator.ChangeAsync(id, operation, wait);

    /// <inheritdoc />
    public async Task<ChangePlan?> PlanAsync(RequestId id, OperationBody change)
    {
        var status = await StatusAsync(TimeSpan.FromSeconds(2)).ConfigureAwait(false);
        try
        {
            return await extension.ConfirmedMetaAsync(extension.Settings.Region.Deadline).ConfigureAwait(false) switch
            {
                MetaConfirmation.Confirmed { State: var state } =>
                    state.OperationOf(id) is null ? ChangePlan.Of(state, status, change) : null,
                var other => throw new TimeoutException(((MetaConfirmation.NotConfirmed)other).Reason),
            };
        }
        catch (AskTimeoutException silence)
        {
            throw new TimeoutException(silence.Message, silence);
        }
    }

    /// <inheritdoc />
    public Task<RecordAnswer> RecordAsync(TimeSpan wait) => extension.Operator.RecordAsync(wait);

    /// <inheritdoc />
    public Task<ClusterRecord?> KnownRecordAsync() => extension.Operator.KnownRecordAsync();

    /// <inheritdoc />
    public Task<RecoveryAnswer> PlanRecoveryAsync(TimeSpan wait) => extension.Operator.PlanRecoveryAsync(wait);

    /// <inheritdoc />
    public Task<RecoveryAnswer> RecoverAsync(RecoveryPlan plan, TimeSpan wait) =>
        extension.Operator.RecoverAsync(plan, wait);

    /// <inheritdoc />
    public Task<int> RaiseFeatureLevelAsync(TimeSpan wait) => extension.Operator.RaiseFeatureLevelAsync(wait);

    /// <inheritdoc />
    public Task<bool> KeepHistoryAsync(string history) => extension.Operator.KeepHistoryAsync(history);

    /// <inheritdoc />
    public RelayedExports RelayedExports => extension.BackupWork.RelayedExports;

    /// <inheritdoc />
    public async Task<ExportAnswer> ExportAsync(ShardId shard, CutPlace? cut, bool isAsIs, TimeSpan deadline)
    {
        var query = new ExportQuery(shard, isAsIs ? null : cut, isAsIs);
        try
        {
            return await extension.ExportAsync(query, deadline).ConfigureAwait(false);
        }
        catch (CallRefusedException refused)
        {
            return new ExportAnswer.Later(refused.Message);
        }
        catch (AskTimeoutException)
        {
            return new ExportAnswer.Later("The shard's group did not confirm a read in time.");
        }
    }

    /// <inheritdoc />
    public async Task<NodeHealth> HealthAsync()
    {
        try
        {
            return await extension.HealthAsync().ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new NodeHealth.NotServing("The node's actor did not respond.");
        }
    }

    /// <inheritdoc />
    public Task<byte[]> MetricsAsync() => _metrics.CollectAsync();

    /// <inheritdoc />
    public string? RestartReason => extension.RestartReason;

    /// <inheritdoc />
    public IEnumerable<NodeRecord> HttpNodes => extension.Access.HttpNodes;

    /// <inheritdoc />
    public (IEnumerable<RoutingRange> Ranges, KeyHashing Hashing)? Led =>
        (extension.Placement.RangesLedBy(extension.Settings.Node), extension.Placement.Hashing);

    /// <inheritdoc />
    public Task<(IEnumerable<HotKey> Keys, NodeName[] Missing)> HotKeysAsync(
        KeyRange range, CancellationToken cancellation) => extension.Inspector.HotKeysAsync(range, cancellation);

    /// <inheritdoc />
    public Task<SettingsDocument?> SettingsAsync(NodeName? name, CancellationToken cancellation) =>
        extension.Inspector.SettingsAsync(name, cancellation);

    /// <inheritdoc />
    public Task<BackupsDocument?> BackupsAsync(CancellationToken cancellation) =>
        extension.Backups.ReadAsync(cancellation);

    /// <inheritdoc />
    public async Task<RestorePointDocument> TakePointAsync(bool isFull, CancellationToken cancellation) =>
        BackupReport.DocumentOf(
            await extension.Operator.BackUpAsync(new() { Full = isFull }, cancellation).ConfigureAwait(false));

    /// <inheritdoc />
    public Task<KvReply?> RecordOriginAsync(OriginDocument origin, CancellationToken cancellation) =>
        origin.Holds is { } holds
            ? extension.Origin.HoldAsync(origin.Point, holds, cancellation)
            : extension.Origin.AdoptAsync(origin.Point, origin.Ancestors, cancellation);

    /// <inheritdoc />
    public BackupSource? OpenBackups(OptionNames names) =>
        extension.Settings.Backup is { } own ? BackupSource.Open(own.Target, null, own.Key, names) : null;

    /// <inheritdoc />
    public Task<int?> GetLevelAsync(CancellationToken cancellation) =>
        IStoreInternals.Of(extension.Store).GetLevelAsync(cancellation);

    public void Dispose() => _metrics.Dispose();
}
