using System.Diagnostics;
using ShardedKv.Actors;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;

namespace ShardedKv.Hosting;

/// <summary>The cluster's operators' door for services that are made before the actor system starts: what they ask waits for the node.</summary>
internal sealed class HostedOperator(IServiceProvider services) : IClusterOperator
{
    private const string NotStarted =
        "the application's actor system has not started a node of the store yet; call WithShardedKv in AddAkka";

    /// <summary>For the calls that have no time limit of their own.</summary>
    private static readonly TimeSpan StartWait = TimeSpan.FromMinutes(1);

    private IClusterOperator? _node;

    public Task<ClusterStatus> StatusAsync(TimeSpan wait) =>
        AskAsync(wait, (node, left) => node.StatusAsync(left), () => throw new TimeoutException(NotStarted));

    public Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait) =>
        AskAsync(wait, (node, left) => node.ChangeAsync(id, operation, left), () => new OperationAnswer.Unknown(NotStarted));

    public Task<RecordAnswer> RecordAsync(TimeSpan wait) =>
        AskAsync(wait, (node, left) => node.RecordAsync(left), () => new RecordAnswer.NotConfirmed(NotStarted));

    public Task<ClusterRecord?> KnownRecordAsync() =>
        AskAsync(TimeSpan.Zero, (node, _) => node.KnownRecordAsync(), () => null);

    public Task<RecoveryAnswer> PlanRecoveryAsync(TimeSpan wait) =>
        AskAsync(wait, (node, left) => node.PlanRecoveryAsync(left), () => new RecoveryAnswer.Refused(NotStarted));

    public Task<RecoveryAnswer> RecoverAsync(RecoveryPlan plan, TimeSpan wait) =>
        AskAsync(wait, (node, left) => node.RecoverAsync(plan, left), () => new RecoveryAnswer.Refused(NotStarted));

    public Task<int> RaiseFeatureLevelAsync(TimeSpan wait) =>
        AskAsync(wait, (node, left) => node.RaiseFeatureLevelAsync(left), () => throw new TimeoutException(NotStarted));

    public Task<bool> KeepHistoryAsync(string history) =>
        AskAsync(node => node.KeepHistoryAsync(history), CancellationToken.None);

    public Task<BackupInfo> BackUpAsync(BackupOptions? options = null, CancellationToken cancellation = default) =>
        AskAsync(node => node.BackUpAsync(options, cancellation), cancellation);

    public Task<IReadOnlyList<BackupInfo>> ListBackupsAsync(
        BackupLocation? location = null, int limit = 20, CancellationToken cancellation = default) =>
        AskAsync(node => node.ListBackupsAsync(location, limit, cancellation), cancellation);

    public Task<RestoreReport> VerifyBackupAsync(
        RestoreOptions? options = null, CancellationToken cancellation = default) =>
        AskAsync(node => node.VerifyBackupAsync(options, cancellation), cancellation);

    public Task<RestoreReport> RestoreAsync(RestoreOptions? options = null, CancellationToken cancellation = default) =>
        AskAsync(node => node.RestoreAsync(options, cancellation), cancellation);

    private Task<T> AskAsync<T>(Func<IClusterOperator, Task<T>> ask, CancellationToken cancellation) => AskAsync(
        StartWait, (node, _) => ask(node), () => throw new BackupException(BackupFailure.Unavailable, NotStarted),
        cancellation);

    private async Task<T> AskAsync<T>(
        TimeSpan wait, Func<IClusterOperator, TimeSpan, Task<T>> ask, Func<T> silence,
        CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        if (_node is { } known)
        {
            return await ask(known, wait).ConfigureAwait(false);
        }

        var began = Stopwatch.GetTimestamp();
        if (await StartedStore.WithinAsync(services, wait, cancellation).ConfigureAwait(false) is not { } system)
        {
            return silence();
        }

        _node = system.HasExtension<ShardedKvClientNode>()
            ? throw new InvalidOperationException(
                "This application is a client of the store (WithShardedKvClient). "
                + "Run cluster operations from an application that hosts a node, or over HTTP.")
            : ShardedKvExtension.Get(system).Operator;
        var left = wait - Stopwatch.GetElapsedTime(began);
        return await ask(_node, left < TimeSpan.Zero ? TimeSpan.Zero : left).ConfigureAwait(false);
    }
}
