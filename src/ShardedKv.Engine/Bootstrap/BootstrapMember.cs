using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Core.Bootstrap;

/// <param name="Replica">Its number in g0.</param>
/// <param name="Address">host:port of the actor system's remoting.</param>
/// <param name="HttpAddress">Empty when the node serves no HTTP.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BootstrapMember(
    NodeName Name, IncarnationId Incarnation, ReplicaId Replica, string Address, string HttpAddress)
{
    /// <summary>As <see cref="NodeRecord.Zone"/>; here so that the first groups are spread over zones too.</summary>
    public string Zone { get; init; } = "";
}
