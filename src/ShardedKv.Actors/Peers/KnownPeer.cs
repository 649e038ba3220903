using System.Collections.Immutable;
using ShardedKv.Core.Configurations;

namespace ShardedKv.Actors.Peers;

/// <summary>Describes the process that the cluster recognizes as a peer.</summary>
/// <param name="Addresses">The addresses from which the peer is fully trusted. If it is empty, any address is
/// accepted.</param>
internal sealed record KnownPeer(DirectoryId Incarnation, ImmutableArray<string> Addresses)
{
    /// <summary>Decides from which addresses a registered node is trusted.</summary>
    /// <remarks>
    /// A copy of a node's data directory contains the same replicas, but runs at another address. During a partition
    /// the original and the copy could each vote on their own side. So a process at an address that neither the meta
    /// group nor the settings name is not a member until the meta group has recorded the new address, which requires a
    /// majority without that node.
    /// </remarks>
    /// <param name="registered">The node's record in the meta group.</param>
    /// <param name="named">The peer's address in this node's settings, or null if they have none.</param>
    /// <param name="nodes">The number of voting nodes. With two or fewer, any address is accepted, because no other
    /// node is left with which the original could continue.</param>
    public static KnownPeer Of(NodeRecord registered, string? named, int nodes) =>
        new(
            registered.Incarnation,
            nodes <= 2 ? [] : named is null ? [registered.Address] : [registered.Address, named]);

    public bool IsAt(string address) => Addresses.IsEmpty || Addresses.Contains(address);
}
