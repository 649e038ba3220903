using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Network;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Gives <see cref="NodeCore{TActor, TAsker}"/> read access to the rest of the node. Reading has no side effects.
/// </summary>
internal interface INodeSurroundings
{
    /// <summary>
    /// The time, the peers and the bootstrap record. The core adds the state of its replica of the meta group.
    /// </summary>
    ClusterView View { get; }

    /// <summary>What this node knows of the links between nodes.</summary>
    LinkMap Links { get; }

    /// <summary>Whether the node's actor system may serve its application.</summary>
    ApplicationFence Fence { get; }

    /// <summary>Names the peers if this node reaches none of them, and is otherwise null.</summary>
    string? Isolation { get; }

    /// <summary>What this node tells the controller about itself.</summary>
    NodeFacts Facts();
}
