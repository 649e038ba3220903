using ShardedKv.Core.Configurations;

namespace ShardedKv.Engine.Nodes;

/// <summary>Tracks the addresses from which a peer is accepted as the cluster member that it claims to be.</summary>
/// <remarks>
/// A copy of a node's data directory could vote beside the original, so a new address normally counts only once the
/// meta group has registered it. When most nodes have moved, the meta group has no majority to do so. Discovery then
/// stands in for it, unless the original may still be running.
/// </remarks>
/// <param name="named">The addresses from this node's settings, or from discovery when this node started.</param>
internal sealed class PeerAddresses(IEnumerable<KeyValuePair<NodeName, string>> named)
{
    private readonly Dictionary<NodeName, string> _named = new(named);
    private readonly Dictionary<NodeName, string> _registered = [];
    private readonly Dictionary<NodeName, string> _lastAccepted = [];

    /// <returns>The address that is accepted in addition to the registered one, or null.</returns>
    public string? Named(NodeName node) => _named.GetValueOrDefault(node);

    /// <summary>Records the address that the meta group has for the node.</summary>
    public void Register(NodeName node, string address) => _registered[node] = address;

    public bool Accepts(NodeName node, string address) =>
        !_registered.TryGetValue(node, out var registered) || registered == address || Named(node) == address;

    /// <summary>Records the address that a connected node uses, if that address is accepted.</summary>
    public void RecordConnected(NodeName node, string address)
    {
        if (Accepts(node, address))
        {
            _lastAccepted[node] = address;
        }
    }

    /// <summary>
    /// Handles a missing node's answer from a new address. The address is accepted if the node was never connected, or
    /// if discovery lists the new address and no longer lists the former one.
    /// </summary>
    /// <param name="listed">All addresses that discovery returned last.</param>
    public void Discover(NodeName node, string address, IReadOnlyCollection<string> listed)
    {
        if (!_lastAccepted.TryGetValue(node, out var former) || (listed.Contains(address) && !listed.Contains(former)))
        {
            _named[node] = address;
        }
    }

    /// <summary>Call when the node's link has been closed for good.</summary>
    public void Forget(NodeName node)
    {
        _registered.Remove(node);
        _lastAccepted.Remove(node);
        _named.Remove(node);
    }
}
