using System.Collections.Immutable;
using System.Diagnostics;
using Akka.Actor;
using ShardedKv.Actors.Backups;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Recoveries;
using ShardedKv.Actors.Regions;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Health;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Actors.Administration;

/// <summary>The operators' door of a node: whoever asks gets an answer also when the node's actor gives none.</summary>
internal sealed class NodeOperator(ShardedKvExtension node, ClusterRecovery recovery, NodeBackups backups)
    : IClusterOperator
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromDays(1);

    /// <inheritdoc />
    public Task<ClusterStatus> StatusAsync(TimeSpan wait) =>
        AnsweredAsync(node.StatusAsync(Checked(wait)), silence => throw new TimeoutException(silence));

    /// <inheritdoc />
    public Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait) =>
        AnsweredAsync(node.ChangeAsync(id, operation, Checked(wait)), silence => new OperationAnswer.Unknown(silence));

    /// <inheritdoc />
    public async Task<RecordAnswer> RecordAsync(TimeSpan wait) =>
        AnswerOf(await AnsweredAsync(
            node.ConfirmedMetaAsync(Checked(wait)),
            silence => new MetaConfirmation.NotConfirmed(silence)).ConfigureAwait(false));

    /// <inheritdoc />
    public async Task<ClusterRecord?> KnownRecordAsync() =>
        await AnsweredAsync(node.MetaAsync(), _ => null).ConfigureAwait(false) is { } known ? RecordOf(known) : null;

    /// <inheritdoc />
    public Task<RecoveryAnswer> PlanRecoveryAsync(TimeSpan wait) =>
        AnsweredAsync(recovery.PlanAsync(Checked(wait)), silence => new RecoveryAnswer.Refused(silence));

    /// <inheritdoc />
    public Task<RecoveryAnswer> RecoverAsync(RecoveryPlan plan, TimeSpan wait)
    {
        ArgumentNullException.ThrowIfNull(plan);
        return plan.Survivors.IsDefault || plan.ShardsAtRisk.IsDefault || plan.EmptyShards.IsDefault
            ? throw new ArgumentException("The plan has an uninitialized list.", nameof(plan))
            : AnsweredAsync(
                recovery.RecoverAsync(plan, Checked(wait)), silence => new RecoveryAnswer.Unfinished(silence));
    }

    /// <inheritdoc />
    public Task<BackupInfo> BackUpAsync(BackupOptions? options = null, CancellationToken cancellation = default) =>
        backups.BackUpAsync(options ?? new(), cancellation);

    /// <inheritdoc />
    public Task<IReadOnlyList<BackupInfo>> ListBackupsAsync(
        BackupLocation? location = null, int limit = 20, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        return backups.ListAsync(location ?? new(), limit, cancellation);
    }

    /// <inheritdoc />
    public Task<RestoreReport> VerifyBackupAsync(
        RestoreOptions? options = null, CancellationToken cancellation = default) =>
        backups.RestoreAsync(Checked(options), loads: false, cancellation);

    /// <inheritdoc />
    public Task<RestoreReport> RestoreAsync(RestoreOptions? options = null, CancellationToken cancellation = default) =>
        backups.RestoreAsync(Checked(options), loads: true, cancellation);

    /// <inheritdoc />
    public async Task<int> RaiseFeatureLevelAsync(TimeSpan wait)
    {
        var began = Stopwatch.GetTimestamp();
        var status = await StatusAsync(Checked(wait) / 2).ConfigureAwait(false);
        if (LevelStatus.Obstacle(status, FeatureLevels.Known) is { } obstacle)
        {
            throw new InvalidOperationException(obstacle);
        }

        await LevelRaise.RunAsync(node, FeatureLevels.Known, wait - Stopwatch.GetElapsedTime(began))
            .ConfigureAwait(false);
        return FeatureLevels.Known;
    }

    /// <inheritdoc />
    public async Task<bool> KeepHistoryAsync(string history)
    {
        ArgumentNullException.ThrowIfNull(history);
        var kept = await AnsweredAsync(node.KeepAsync(history), silence => throw new TimeoutException(silence))
            .ConfigureAwait(false);
        return kept.Refusal is { } refusal ? throw new InvalidOperationException(refusal) : !kept.IsStopped;
    }

    /// <summary>A value that a program has left empty by mistake must not mean all keys.</summary>
    private static RestoreOptions Checked(RestoreOptions? options) =>
        options is { From: null } or { Shards.Count: 0 } or { Prefix.Memory.IsEmpty: true }
            ? throw new ArgumentException("From is null, or Shards or Prefix is empty.", nameof(options))
            : options ?? new();

    private static TimeSpan Checked(TimeSpan wait)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(wait, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(wait, WaitMax);
        return wait;
    }

    internal static RecordAnswer AnswerOf(MetaConfirmation confirmation) => confirmation switch
    {
        MetaConfirmation.Confirmed confirmed => new RecordAnswer.Confirmed(RecordOf(confirmed.State)),
        MetaConfirmation.NotConfirmed not => new RecordAnswer.NotConfirmed(not.Reason),
        var other => throw new InvalidOperationException($"no case for {other.GetType().Name}"),
    };

    internal static ClusterRecord RecordOf(MetaState state) => new(
        state.Cluster,
        state.FeatureLevel,
        state.Limits,
        state.Configurations,
        state.Placements.ToImmutableSortedDictionary(placed => placed.Key, placed => placed.Value.Replicas.Select(replica => replica.Node).ToImmutableArray()),
        state.Operations)
    {
        HeldFor = state.Origin.HeldFor,
        RequiresLogin = AccessState.Decode(state.Access.Content).IsLoginRequired,
    };

    /// <param name="silence">What is said instead, by the reason.</param>
    private async Task<T> AnsweredAsync<T>(Task<T> answer, Func<string, T> silence)
    {
        try
        {
            return await Task.WhenAny(answer, node.Ended).ConfigureAwait(false) == answer
                ? await answer.ConfigureAwait(false)
                : silence($"the node has stopped: {await node.Ended.ConfigureAwait(false)}");
        }
        catch (CallRefusedException refused)
        {
            return silence(refused.Message);
        }
        catch (AskTimeoutException)
        {
            return silence(node.StartWait.Explain("the node's actor did not answer"));
        }
    }
}
