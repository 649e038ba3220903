using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;

namespace ShardedKv.Engine.Nodes;

/// <summary>Whom a node speaks with: the nodes that g0 knows, whoever asks to join, and clients.</summary>
internal static class PeerRules
{
    /// <summary>Nodes and clients that this node speaks with; one more is not let in.</summary>
    public const int PeersMax = 1_024;

    /// <summary>Nodes whose links end: those that g0 does not know, once they are silent. They were drained and stopped, or asked to join and did not come.</summary>
    /// <param name="isDrained">This node is of the cluster no more. It speaks with the cluster's nodes, to which it takes its clients' requests, and with no other: two
    /// that were drained would keep each other's links up for ever.</param>
    public static NodeName[] Over(MetaState cluster, IEnumerable<NodeName> peers, IEnumerable<NodeName> silent, bool isDrained) =>
        [.. (isDrained ? peers : silent).Where(node => !cluster.Nodes.ContainsKey(node))];

    /// <summary>Whether one that has said who it is concerns this node at all. Who is of another cluster does not, and a node that is of none yet knows whom it waits for.</summary>
    /// <param name="own">Null: this node is of no cluster yet.</param>
    /// <param name="isClient">This node is a client, which is never of one.</param>
    /// <param name="theirs">Null: the other is of none yet.</param>
    public static bool Concerns(ClusterId? own, bool isClient, ClusterId? theirs) =>
        (own is not null || isClient) && (theirs is null || own is null || theirs == own);

    /// <returns>Why a newcomer is not let in; null: it is.</returns>
    public static string? Refusal(NodeName self, NodeName newcomer, int peers) =>
        newcomer == self ? "it has the same name as this node"
        : peers >= PeersMax ? $"the limit of {PeersMax} known nodes is reached"
        : null;
}
