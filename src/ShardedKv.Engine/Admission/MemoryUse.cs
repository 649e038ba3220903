namespace ShardedKv.Engine.Admission;

/// <summary>What clients hold memory for. Each use has a part of its own, so that none can starve the others.</summary>
internal enum MemoryUse
{
    /// <summary>The buffers of an HTTP connection or stream.</summary>
    Connections,

    /// <summary>A request or its response, up to <see cref="MemoryShares.SmallBytesMax"/>.</summary>
    Small,

    Large,

    /// <summary>A reply on its way from a replica to the region that has asked.</summary>
    Replies,

    /// <summary>The beginning of a request that is still arriving. It has no part of its own.</summary>
    Arriving,
}
