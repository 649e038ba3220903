using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;

namespace ShardedKv.Node.Door;

/// <summary>A door that knows where the cluster's nodes serve HTTP, without asking them.</summary>
internal interface IKnowsAddresses
{
    IEnumerable<NodeRecord> HttpNodes { get; }

    /// <summary>The hashes of the keys that this node leads, in ascending order, and how keys are hashed. Null if
    /// it does not say.</summary>
    (IEnumerable<RoutingRange> Ranges, KeyHashing Hashing)? Led { get; }
}
