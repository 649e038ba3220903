using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>A working cluster has answered where this node's settings or discovery expect its own.</summary>
/// <param name="TimeOfDay">By the clock of the node that has answered, in milliseconds since 1970. Null if it does not
/// say.</param>
/// <param name="IsMutual">That node expects its own cluster here too, so this is more than a stale address.</param>
internal sealed record OtherCluster(ClusterId Id, long? TimeOfDay, bool IsMutual)
{
    /// <summary>For how many milliseconds that node has been running. Null if the evidence does not depend on it.
    /// </summary>
    public long? RunsFor { get; init; }
}
