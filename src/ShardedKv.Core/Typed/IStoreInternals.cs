using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>What the libraries can learn from a store, beside the replies to requests. The defaults hold for a store
/// that does not implement this, such as an application's own.</summary>
internal interface IStoreInternals
{
    private static readonly IStoreInternals Defaults = new Plain();

    /// <summary>The deadline of the requests that bring none. This is the default of
    /// <c>sharded-kv.request.deadline</c>.</summary>
    TimeSpan Deadline => TimeSpan.FromSeconds(10);

    /// <summary>Null if only a request can show whether the store is ready.</summary>
    IReportsReadiness? Readiness => null;

    /// <summary>Whether the store's region runs in this process, so that the typed methods can take shorter ways.
    /// </summary>
    bool IsRegion => false;

    /// <summary>A view with the default options that the store keeps, so that a typed call need not create one.
    /// </summary>
    KvStore? View => null;

    /// <summary>
    /// Whether the region retries a write to one key under its own writer ID until the deadline, or until the node
    /// stops for good. A request ID would then help only if that writer ID expires between two attempts.
    /// </summary>
    bool RetriesUntilDeadline => false;

    /// <summary>The internals of a store, or of the store under a view.</summary>
    static IStoreInternals Of(IKvStore? store) => ((store as KvStore)?.Whole ?? store) as IStoreInternals ?? Defaults;

    /// <summary>Answers a get on the caller's thread, and keeps no reference to the request or its key.</summary>
    /// <returns><see cref="Found"/> or <see cref="NotFound"/>; null if the get has to be sent.</returns>
    KvReply? TryReadAtOnce(Get request) => null;

    /// <summary>The time of day, which a cluster knows better than this process's clock does.</summary>
    /// <returns>Null if too few nodes have answered so far.</returns>
    Task<TimeBounds?> GetTimeAsync() => Task.FromResult<TimeBounds?>(TimeBounds.Of(TimeProvider.System));

    /// <summary>The cluster's feature level, which libraries ask for before they write a new format. A store without a
    /// cluster has every level.</summary>
    /// <returns>Null if the store has not heard from its cluster.</returns>
    Task<int?> GetLevelAsync(CancellationToken cancellation) => Task.FromResult<int?>(FeatureLevels.Known);

    private sealed class Plain : IStoreInternals;
}
