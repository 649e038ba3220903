using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Drivers;

namespace ShardedKv.Engine.Controller;

/// <summary>Holds the parts of a node's status report that the controller needs.</summary>
internal sealed record NodeFacts(NodeName Node)
{
    public DiskReport Disk { get; init; } = DiskReport.Fine;

    /// <summary>The highest feature level that the node's version supports, or 0 if it is unknown.</summary>
    public int FeatureLevel { get; init; }

    /// <summary>Null if the node agrees to <see cref="FeatureLevel"/> without a wait.</summary>
    public LevelWaitReport? LevelWait { get; init; }

    /// <summary>The number of replicas to which this node would grow every group if it were the controller. It is 0 if
    /// the node would add none, or does not report it.</summary>
    public int ReplicasWanted { get; init; }

    /// <summary>The zone in which the node's settings prefer leaders, or empty if they name none.</summary>
    public string PreferredLeaderZone { get; init; } = "";

    /// <summary>The other nodes to which this node has a working link, each with the address that it
    /// announced.</summary>
    public ImmutableArray<KeyValuePair<NodeName, string>> PeerAddresses { get; init; } = [];

    public ImmutableArray<ReplicaFacts> Replicas { get; init; } = [];

    /// <summary>The requests per second that the node has received for the busiest shards.</summary>
    public ImmutableArray<KeyValuePair<ShardId, double>> ShardRates { get; init; } = [];

    /// <summary>The node's other requests per second, which are for several shards or for shards that are not in
    /// <see cref="ShardRates"/>.</summary>
    public double OtherRequestRate { get; init; }

    /// <summary>The writes per second among all those requests.</summary>
    public double WriteRate { get; init; }

    /// <summary>The writes per second of the node's own persistent actors. It is 0 if they move to the leaders
    /// themselves.</summary>
    public double EntityWriteRate { get; init; }
}
