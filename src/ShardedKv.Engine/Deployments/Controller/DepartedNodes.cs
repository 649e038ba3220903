using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Deployments;

/// <summary>The nodes that this one has lately seen leave the cluster.</summary>
/// <remarks>The meta group forgets the nodes that it has retired. A script that stops a node and then drains it must
/// succeed all the same, whereas a mistyped name must not.</remarks>
internal sealed class DepartedNodes
{
    /// <summary>The oldest name is forgotten for the newest.</summary>
    private const int NamesMax = 64;

    private readonly Queue<NodeName> names = [];

    public void Follow(MetaState? before, MetaState after)
    {
        foreach (var node in before?.Nodes.Keys.Where(node => !after.Nodes.ContainsKey(node)) ?? [])
        {
            names.Enqueue(node);
            if (names.Count > NamesMax)
            {
                names.Dequeue();
            }
        }
    }

    /// <summary>All nodes of the drain have left already, so it has nothing to do.</summary>
    public bool WasDone(MetaState state, Drain drain) => !drain.Nodes.IsEmpty && drain.Nodes.All(node =>
        !state.Nodes.ContainsKey(node) && (names.Contains(node) || DrainRules.WasDone(state, new Drain([node]))));
}
