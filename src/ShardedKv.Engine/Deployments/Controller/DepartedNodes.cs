using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Deployments;

/// <summary>Remembers the nodes that this node has recently seen leave the cluster.</summary>
/// <remarks>Below <see cref="FeatureLevels.Histories"/> the meta group forgets the nodes that it has retired. A script
/// that stops a node and then drains it must succeed all the same, whereas a mistyped name must not.</remarks>
internal sealed class DepartedNodes
{
    /// <summary>The number of nodes to remember. The oldest entry is dropped first.</summary>
    private const int NamesMax = 64;

    private readonly Queue<DrainedNode> departed = [];

    public void Update(MetaState? before, MetaState after)
    {
        foreach (var node in before?.Nodes.Values.Where(node => !after.Nodes.ContainsKey(node.Name)) ?? [])
        {
            departed.Enqueue(new DrainedNode(node.Name, node.Incarnation));
            if (departed.Count > NamesMax)
            {
                departed.Dequeue();
            }
        }
    }

    /// <summary>
    /// Returns whether all nodes of the drain have already left, so that the meta group has nothing to record.
    /// </summary>
    public bool WasDone(MetaState state, Drain drain) => !drain.Nodes.IsEmpty && drain.Nodes.All(node =>
        state.IsKeptOut(node) || (IsForgotten(state, node) && LastOf(node) is not null));

    /// <summary>
    /// Names the nodes of a successful drain that could still rejoin the cluster. Null if there are none.
    /// </summary>
    public string? Warning(MetaState state, Drain drain) =>
        drain.Nodes.Where(node => IsForgotten(state, node)).ToList() is [_, ..] forgotten
            ? $"the drain does not keep out {string.Join(", ", forgotten)}, which the cluster had already replaced "
                + $"and forgotten, as it does below feature level {FeatureLevels.Histories}. Such a node joins again "
                + "if it starts with its old data directory, so delete that directory"
            : null;

    /// <remarks>An earlier drain of the same name may have been of another data directory.</remarks>
    private bool IsForgotten(MetaState state, NodeName node) => !state.Nodes.ContainsKey(node) && !state.IsRetired(node)
        && !(LastOf(node) is { } last ? state.Drained.Contains(last) : state.IsKeptOut(node));

    private DrainedNode? LastOf(NodeName name) => departed.LastOrDefault(node => node.Name == name);
}
