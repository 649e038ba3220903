namespace ShardedKv.Engine.Admission;

/// <summary>Names the purposes for which clients hold memory. They have reserved shares of the budget, so that none can
/// starve the others.</summary>
internal enum MemoryUse
{
    /// <summary>The buffers of an HTTP connection or stream.</summary>
    Connections,

    /// <summary>A request or its response, up to <see cref="MemoryShares.SmallBytesMax"/>.</summary>
    Small,

    /// <summary>A request or response that is larger than that.</summary>
    Large,

    /// <summary>A reply in transit from a replica to the region that asked for it.</summary>
    Replies,

    /// <summary>The beginning of a request that is still arriving. This use has no reserved share.</summary>
    Arriving,
}
