using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>A store whose region runs in this process, so that the typed methods can take shorter ways.</summary>
internal interface IRegionStore
{
    /// <summary>The store's view with the default options, so that a typed call need not create one.</summary>
    KvStore View { get; }

    /// <summary>
    /// Whether the region retries a write to one key under its own writer ID until the deadline, or until the node
    /// stops for good. A request ID would then help only if that writer ID expires between two attempts.
    /// </summary>
    bool RetriesUntilDeadline { get; }

    /// <summary>Answers a get on the caller's thread, and keeps no reference to the request or its key.</summary>
    /// <returns><see cref="Found"/> or <see cref="NotFound"/>; null if the get has to be sent.</returns>
    KvReply? TryReadAtOnce(Get request);
}
