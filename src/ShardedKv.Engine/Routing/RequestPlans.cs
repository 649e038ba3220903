using ShardedKv.Core.Collections;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Locks;
using ShardedKv.Engine.RangeDeletes;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Transactions;
using ShardedKv.Engine.Watches;

namespace ShardedKv.Engine.Routing;

/// <summary>Maps each kind of request to its validation and to its coordinator.</summary>
internal static class RequestPlans
{
    /// <summary>Runs the checks that need only the request. Returns null if it passes.</summary>
    public static Rejected? Refusal(KvRequest request) => request switch
    {
        Batch batch => BatchRules.Refusal(batch),
        GetMany get => ManyRules.Refusal(get),
        PutMany put => ManyRules.Refusal(put),
        Transaction transaction => TransactionRules.Refusal(transaction),
        _ => null,
    };

    /// <summary>Runs the checks that need the shard map. Returns null if the request passes.</summary>
    public static Rejected? Refusal(KvRequest request, RoutingView routes) => request is Batch batch
        ? BatchRules.Refusal(batch, routes.Configuration, routes.ShardOf(batch), routes.Meta.Limits.Hashing)
        : null;

    /// <param name="newId">Generates identifiers that are unique in the cluster.</param>
    /// <returns>Null if one shard answers the request in one step.</returns>
    /// <remarks>The <see cref="CoordinatorRunner{TClient}"/> plans transactions, which depend on the cluster's state.
    /// </remarks>
    public static Coordinator? CoordinatorOf(KvRequest request, Func<SessionId> newId) => request switch
    {
        UnfinishedTransaction left => new TransactionRecovery(left),
        Lookup lookup => new LookupCoordinator(lookup, isScan: false),
        Scan scan when LookupRange.LookupOf(scan) is { } lookup => new LookupCoordinator(lookup, isScan: true),
        Scan scan => new ScanCoordinator(scan),
        Watch { From: null } watch => new WatchStartCoordinator(watch),
        GetMany { IsOfOneMoment: true } get => new SnapshotReadCoordinator(get, newId),
        GetMany get => new GetManyCoordinator(get),
        PutMany put => new PutManyCoordinator(put),
        DeleteRange range => new RangeDeleteCoordinator(range),
        TakeCut take => new CutCoordinator(take.Cut),
        Get { Holding: not null } get => new FencedReadCoordinator(get),
        AcquireLock { Waits: true } acquire => new LockWaitCoordinator(acquire),
        Put put when VersionFence.NameToRaise(put.Key) is { } name => new FenceCoordinator(name, put.Value),
        KvWrite write when ObjectRules.UploadEndedBy(write) is { } head => new UploadCommit(write, head),
        _ => null,
    };

    /// <summary>Whether a clean-up can be delayed without blocking any request. A confirmation only lets a shard forget
    /// a decision.</summary>
    public static bool MayBeDeferred(KvRequest cleanUp) => cleanUp is TransactionStep { Kind: StepKind.Acknowledge };

    /// <summary>Identifies background work that must not run twice at once. A leader reports an unfinished transaction
    /// at each of its checks, and duplicate requests would keep a busy shard busy.</summary>
    /// <returns>Null for other requests.</returns>
    public static (Guid Transaction, Key Key)? JobOf(KvRequest request) =>
        request is UnfinishedTransaction left ? (left.Transaction, left.Key) : null;
}
