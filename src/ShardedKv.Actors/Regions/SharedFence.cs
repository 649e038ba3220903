using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Regions;

/// <summary>Publishes the node's current <see cref="ApplicationFence"/> to all threads, for requests, status and health
/// checks. Once the node has started, only the region writes it, because the region never waits for a disk.</summary>
internal sealed class SharedFence(ApplicationFence fence)
{
    private volatile ApplicationFence _current = fence;

    public ApplicationFence Current
    {
        get => _current;
        set => _current = value;
    }
}
