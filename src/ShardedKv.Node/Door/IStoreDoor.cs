using System.ComponentModel;
using System.Runtime.CompilerServices;
using ShardedKv.Actors.Administration;
using ShardedKv.Actors.Controller;
using ShardedKv.Actors.Exports;
using ShardedKv.Actors.Status;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Core.Requests;

namespace ShardedKv.Node.Door;

/// <summary>The store as the HTTP listener sees it: the contracts that every program has, and what only a node can tell of itself. Behind it is the extension of this process's actor system, or a
/// test's fake.</summary>
/// <remarks>
/// Implement all members of <see cref="IKvStore"/> and <see cref="IClusterOperator"/>. Doors that were written before
/// those interfaces existed implement members that this interface declares itself, so each form has a default that
/// calls the other. A door that implements neither form throws <see cref="InsufficientExecutionStackException"/>.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IStoreDoor : IKvStore, IClusterOperator
{
    /// <summary>The default of the setting <c>sharded-kv.request.deadline</c>, for older doors.</summary>
    private static readonly TimeSpan DefaultDeadline = TimeSpan.FromSeconds(10);

    /// <summary>A shard as a whole, from this node's replica; answers within <paramref name="deadline"/>.</summary>
    Task<ExportAnswer> ExportAsync(ShardId shard, TimeSpan deadline);

    /// <summary>Whether requests can be served now; cheap, may be asked often.</summary>
    Task<NodeHealth> HealthAsync();

    /// <summary>This node's instruments in the Prometheus text format.</summary>
    byte[] Metrics();

    // The next three are not obsolete: the compiler prefers them to the inherited members, also in new callers.

    /// <summary>The same as <see cref="IKvStore.AskAsync"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<KvReply> AskAsync(KvRequest request, TimeSpan deadline) => AsBase<IKvStore>().AskAsync(request, deadline);

    /// <summary>The same as <see cref="IClusterOperator.StatusAsync"/>.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    new Task<ClusterStatus> StatusAsync(TimeSpan deadline) => AsBase<IClusterOperator>().StatusAsync(deadline);

    /// <summary>The same as <see cref="IClusterOperator.ChangeAsync"/>.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    new Task<OperationAnswer> ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait) =>
        AsBase<IClusterOperator>().ChangeAsync(id, operation, wait);

    /// <summary>The state of the meta group as this node knows it; null while it knows nothing.</summary>
    /// <exception cref="NotSupportedException">The door only has a <see cref="ClusterRecord"/>.</exception>
    [Obsolete("Use KnownRecordAsync."), EditorBrowsable(EditorBrowsableState.Never)]
    Task<MetaState?> MetaAsync() =>
        throw new NotSupportedException($"{GetType()} does not implement MetaAsync. Use KnownRecordAsync.");

    /// <summary>The state of the meta group with everything that was acknowledged before the call.</summary>
    /// <exception cref="NotSupportedException">The door only has a <see cref="ClusterRecord"/>.</exception>
    [Obsolete("Use RecordAsync."), EditorBrowsable(EditorBrowsableState.Never)]
    Task<MetaConfirmation> ConfirmedMetaAsync(TimeSpan deadline) =>
        throw new NotSupportedException($"{GetType()} does not implement ConfirmedMetaAsync. Use RecordAsync.");

    Task<KvReply> IKvStore.AskAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation) =>
        cancellation.IsCancellationRequested
            ? Task.FromCanceled<KvReply>(cancellation)
            : AskAsync(request, deadline ?? DefaultDeadline).WaitAsync(cancellation);

    Task<ClusterStatus> IClusterOperator.StatusAsync(TimeSpan wait) => StatusAsync(deadline: wait);

    Task<OperationAnswer> IClusterOperator.ChangeAsync(RequestId id, OperationBody operation, TimeSpan wait) =>
        ChangeAsync(id, operation, wait);

#pragma warning disable CS0618 // Older doors implement only the obsolete members.
    async Task<RecordAnswer> IClusterOperator.RecordAsync(TimeSpan wait) =>
        NodeOperator.AnswerOf(await ConfirmedMetaAsync(wait).ConfigureAwait(false));

    async Task<ClusterRecord?> IClusterOperator.KnownRecordAsync() =>
        await MetaAsync().ConfigureAwait(false) is { } state ? NodeOperator.RecordOf(state) : null;
#pragma warning restore CS0618

    /// <summary>Two defaults that call each other end in an exception instead of a stack overflow.</summary>
    /// <remarks>Optimized code would turn some of these calls into jumps, which use no stack and so never end.
    /// <see cref="MethodImplOptions.NoInlining"/> on the caller prevents that.</remarks>
    private TBase AsBase<TBase>()
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        return (TBase)this;
    }
}
