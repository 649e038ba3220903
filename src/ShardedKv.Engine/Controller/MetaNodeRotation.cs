using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Picks the node to ask about g0, in round-robin order. Each user needs its own instance, because a shared
/// counter could give one user the same node every time.</summary>
internal sealed class MetaNodeRotation
{
    private int position;

    /// <summary>Returns the next reachable node, or null if there is none. If any node with a replica of g0 is
    /// reachable, only those are used, because they have the newest state.</summary>
    public NodeName? Next(MetaState? known, IReadOnlyList<NodeName> there)
    {
        var voters = known?.Placements[MetaState.MetaGroup].Replicas.Select(replica => replica.Node)
            .Where(there.Contains).ToList();
        var asked = voters is { Count: > 0 } ? voters : there;
        return asked.Count == 0 ? null : asked[position++ % asked.Count];
    }
}
