using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Regions;

/// <summary>The node's fence as it is now. The region alone writes it, because it waits for no disk; the node's status and health read it, from any thread.</summary>
internal sealed class SharedFence(ApplicationFence fence)
{
    private volatile ApplicationFence _now = fence;

    public ApplicationFence Now
    {
        get => _now;
        set => _now = value;
    }
}
