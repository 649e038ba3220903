using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Meta;

namespace ShardedKv.Core.Operations;

/// <summary>
/// Inspects and administers the cluster: adds and removes groups, moves shards, drains nodes, and makes and restores
/// backups. Implementations are thread-safe.
/// </summary>
/// <remarks>Every <c>wait</c> argument must be from zero to one day. A call returns within about that time.
/// The methods for backups have no such argument. They retry each step for about 30 s, for example during an election,
/// and their cancellation token limits the whole call. A backup passes through the node that you call, except when a
/// restore point is written.</remarks>
/// <example>
/// <code>
/// var drain = new Drain([new NodeName("n3")]);
/// var answer = await cluster.ChangeAsync(RequestId.FromText("drain-n3"), drain, TimeSpan.FromMinutes(1));
/// if (answer is OperationAnswer.Pending) { /* Still running. Repeat the call to keep waiting. */ }
/// </code>
/// </example>
public interface IClusterOperator
{
    /// <summary>Reports the nodes, groups and shards as one node sees them.</summary>
    /// <param name="wait">
    /// How long to wait for other nodes. Those that do not answer are reported as unreachable.
    /// </param>
    /// <exception cref="TimeoutException">
    /// The node itself did not answer, because it has stopped or has not started yet. The message says which.
    /// </exception>
    Task<ClusterStatus> StatusAsync(TimeSpan wait);

    /// <summary>Submits an operation and waits until it has taken effect.</summary>
    /// <param name="id">
    /// An idempotency key. Calling again with the same id and operation, at any node, does not repeat the operation but
    /// returns its outcome. The cluster remembers the last <see cref="ClusterRecord.FinishedMax"/> finished operations.
    /// </param>
    /// <param name="operation">
    /// A <see cref="Join"/>, <see cref="JoinAuto"/>, <see cref="Leave"/>, <see cref="Move"/> or <see cref="Drain"/>,
    /// or a <see cref="Cancel"/> of one of them.
    /// </param>
    /// <param name="wait">
    /// How long to wait. The operation continues after that, and the result is <see cref="OperationAnswer.Pending"/> or
    /// <see cref="OperationAnswer.Unknown"/>.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The operation has an uninitialized list or a node without a name.
    /// </exception>
    Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait);

    /// <summary>
    /// Reads the cluster's metadata linearizably: the result includes every change that was acknowledged before this
    /// call. This needs a majority of the meta group.
    /// </summary>
    /// <param name="wait">
    /// How long to wait for that majority before returning <see cref="RecordAnswer.NotConfirmed"/>.
    /// </param>
    Task<RecordAnswer> RecordAsync(TimeSpan wait);

    /// <summary>
    /// Reads one node's copy of the cluster's metadata without contacting other nodes. It can be out of date,
    /// especially on a node that is cut off.
    /// </summary>
    /// <returns>The metadata, or null if the node has not received any yet.</returns>
    Task<ClusterRecord?> KnownRecordAsync();

#pragma warning disable RS0030 // The defaults, for implementations that are older than these members, answer at once.
    /// <summary>
    /// Inspects the nodes that this one reaches, and says what a recovery from a lost majority would do. It changes
    /// nothing.
    /// </summary>
    /// <param name="wait">
    /// How long to wait for the nodes to answer. A node counts as lost only after some seconds of silence.
    /// </param>
    /// <returns><see cref="RecoveryAnswer.Planned"/> or <see cref="RecoveryAnswer.Refused"/>.</returns>
    Task<RecoveryAnswer> PlanRecoveryAsync(TimeSpan wait) =>
        Task.FromResult<RecoveryAnswer>(new RecoveryAnswer.Refused($"{GetType()} cannot recover a cluster"));

    /// <summary>
    /// Gives up the lost nodes of a plan for good, and lets the cluster go on with the survivors. This can lose
    /// acknowledged writes. Never call it automatically: a node cannot tell a lost majority from a network partition.
    /// </summary>
    /// <param name="plan">
    /// From <see cref="PlanRecoveryAsync"/>. The recovery stops if it would lose more than this plan says.
    /// </param>
    /// <param name="wait">How long it may take. After that the result is
    /// <see cref="RecoveryAnswer.Unfinished"/>.</param>
    Task<RecoveryAnswer> RecoverAsync(RecoveryPlan plan, TimeSpan wait) =>
        Task.FromResult<RecoveryAnswer>(new RecoveryAnswer.Refused($"{GetType()} cannot recover a cluster"));

    /// <summary>Makes a backup now. It has every write that was acknowledged before this call.</summary>
    /// <exception cref="BackupException">It has failed, or the cluster has no target.</exception>
    Task<BackupInfo> BackUpAsync(BackupOptions? options = null, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType()} cannot make backups.");

    /// <summary>Lists the newest restore points of each cluster in a target, the newest first.</summary>
    /// <param name="limit">For each cluster. Each listed point costs one request to the target.</param>
    /// <exception cref="BackupException">The target cannot be read.</exception>
    Task<IReadOnlyList<BackupInfo>> ListBackupsAsync(
        BackupLocation? location = null, int limit = 20, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType()} cannot list backups.");

    /// <summary>Reads and checks a backup as a restore would, and changes nothing.</summary>
    /// <exception cref="BackupException">The backup is damaged, or cannot be found or read.</exception>
    Task<RestoreReport> VerifyBackupAsync(RestoreOptions? options = null, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType()} cannot verify backups.");

    /// <summary>
    /// Verifies a backup, loads it into the running cluster, and compares the cluster with it. Call it again with the
    /// same backup to resume an interrupted restore.
    /// </summary>
    /// <exception cref="BackupException">The backup or the cluster does not allow it, or it is incomplete.</exception>
    Task<RestoreReport> RestoreAsync(RestoreOptions? options = null, CancellationToken cancellation = default) =>
        throw new NotSupportedException($"{GetType()} cannot restore backups.");

    /// <summary>
    /// Raises the cluster's feature level to the one that its nodes support, without the wait of
    /// <c>sharded-kv.raise-level-after</c>. This cannot be undone: the cluster then writes new formats, and no node can
    /// go back to a version that does not support them.
    /// </summary>
    /// <param name="wait">How long to wait for the nodes to answer, and for the level to take effect.</param>
    /// <returns>The level that is in effect, which it may have been already.</returns>
    /// <exception cref="InvalidOperationException">
    /// Nothing was changed, because some node runs another version or does not answer. The message names it.
    /// </exception>
    /// <exception cref="TimeoutException">The level may still rise. It is safe to call again.</exception>
    Task<int> RaiseFeatureLevelAsync(TimeSpan wait) =>
        throw new NotSupportedException($"{GetType()} cannot raise the feature level.");

    /// <summary>
    /// Chooses which of two histories goes on, after the cluster's health has named both. If it is this node's own,
    /// that serves, even if it had stopped. If it is the other, this node's history stops, and keeps its data. The
    /// choice spreads to all nodes of this history, and the next call can reverse it. The other history is not told.
    /// </summary>
    /// <param name="history">The name of the history to keep, as the health shows it.</param>
    /// <returns>True if this node's history goes on, and false if it has stopped.</returns>
    /// <exception cref="InvalidOperationException">
    /// Nothing was changed, because this node knows no history of that name.
    /// </exception>
    /// <exception cref="TimeoutException">The node did not answer. It is safe to call again.</exception>
    Task<bool> KeepHistoryAsync(string history) =>
        throw new NotSupportedException($"{GetType()} cannot choose a history.");
#pragma warning restore RS0030
}
