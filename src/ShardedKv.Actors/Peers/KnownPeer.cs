using System.Collections.Immutable;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Peers;

/// <summary>The peer as the cluster knows it.</summary>
/// <param name="Addresses">Where it may speak from as the member that it is; empty: from anywhere.</param>
internal sealed record KnownPeer(IncarnationId Incarnation, ImmutableArray<string> Addresses)
{
    /// <summary>A copy of a node's data directory has its replicas, and runs elsewhere. While the original is cut off from some, each would vote on its side. So who speaks from
    /// another address than g0 or the settings name is no member before g0 has its new address, which takes a majority without it.</summary>
    /// <param name="registered">By g0.</param>
    /// <param name="named">In this node's settings; null: it is not.</param>
    /// <param name="nodes">The voting nodes. Of two, nobody is left who could go on with the original.</param>
    public static KnownPeer Of(NodeRecord registered, string? named, int nodes) =>
        new(registered.Incarnation, nodes <= 2 ? [] : named is null ? [registered.Address] : [registered.Address, named]);

    public bool IsAt(string address) => Addresses.IsEmpty || Addresses.Contains(address);
}
