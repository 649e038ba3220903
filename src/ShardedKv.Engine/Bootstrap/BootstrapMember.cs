using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>Describes a node in a <see cref="BootstrapRecord"/>.</summary>
/// <param name="Replica">The ID of the node's replica of the meta group.</param>
/// <param name="Address">host:port of the actor system's remoting.</param>
/// <param name="HttpAddress">Empty when the node serves no HTTP.</param>
internal sealed record BootstrapMember(
    NodeName Name, DirectoryId Incarnation, ReplicaId Replica, string Address, string HttpAddress)
{
    /// <summary>
    /// The node's <see cref="NodeRecord.Zone"/>. The record includes it so that the first groups are spread over zones
    /// too.
    /// </summary>
    public string Zone { get; init; } = "";
}
