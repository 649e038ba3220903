using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Decides which peers a node keeps links to: the cluster's members, nodes that ask to join, and clients.
/// </summary>
internal static class PeerRules
{
    /// <summary>
    /// The maximum number of nodes and clients that a node keeps links to. Further ones are rejected.
    /// </summary>
    public const int PeersMax = 1_024;

    /// <summary>
    /// Returns the peers whose links should be closed: those that are silent and not members of the cluster. They were
    /// drained and stopped, or asked to join and never did.
    /// </summary>
    /// <param name="isDrained">True if this node has been drained. It then keeps links only to members, to which it
    /// forwards its clients' requests. Otherwise two drained nodes would keep each other's links open for ever.</param>
    public static NodeName[] LinksToClose(
        MetaState cluster, IEnumerable<NodeName> peers, IEnumerable<NodeName> silent, bool isDrained) =>
        [.. (isDrained ? peers : silent).Where(node => !cluster.Nodes.ContainsKey(node))];

    /// <summary>
    /// Returns whether to consider a link to an unknown peer that has sent a hello. A peer of another cluster is
    /// ignored. A node without a cluster ignores all unknown peers, because it already knows which nodes it waits for.
    /// </summary>
    /// <param name="own">This node's cluster, or null if it has none yet.</param>
    /// <param name="isClient">True if this node is a client node, which is never a member of a cluster.</param>
    /// <param name="theirs">The peer's cluster, or null if it has none yet.</param>
    public static bool MayLinkTo(ClusterId? own, bool isClient, ClusterId? theirs) =>
        (own is not null || isClient) && (theirs is null || own is null || theirs == own);

    /// <returns>Why a new peer is rejected, or null if it is accepted.</returns>
    public static string? Refusal(NodeName self, NodeName newcomer, int peers) =>
        newcomer == self ? "it has the same name as this node"
        : peers >= PeersMax ? $"the limit of {PeersMax} known nodes is reached"
        : null;
}
