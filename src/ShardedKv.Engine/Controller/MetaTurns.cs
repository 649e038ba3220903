using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Which node to ask next about g0. Each caller has turns of its own: shared ones could lead it to the same node every time.</summary>
internal sealed class MetaTurns
{
    private int turn;

    /// <summary>The nodes of g0 come first, since they know the newest state. Null: no node is there.</summary>
    public NodeName? Next(MetaState? known, IReadOnlyList<NodeName> there)
    {
        var voters = known?.Placements[MetaState.MetaGroup].Replicas.Select(replica => replica.Node).Where(there.Contains).ToList();
        var asked = voters is { Count: > 0 } ? voters : there;
        return asked.Count == 0 ? null : asked[turn++ % asked.Count];
    }
}
