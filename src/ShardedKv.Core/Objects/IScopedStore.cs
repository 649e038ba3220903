using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Objects;

/// <summary>
/// A view of a store that changes the keys of requests. Large values go around it: their parts are outside any prefix,
/// and their record must name the whole key, or the cleaner would find no owner and delete the parts.
/// </summary>
internal interface IScopedStore
{
    IKvStore Whole { get; }

    /// <summary>The fencing token that the view adds to writes, if any.</summary>
    LockToken? Fence { get; }

    /// <summary>How long each request is tried; null if the view does not say.</summary>
    TimeSpan? Timeout { get; }

    Key WholeKeyOf(Key key);

    /// <summary>Adds a reply that has gone around the view to the view's session, if it has one.</summary>
    void AddToSession(KvReply reply);
}
