using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Life;

namespace ShardedKv.Engine.Controller;

/// <summary>What a node says of itself, as far as a controller has to know it.</summary>
internal sealed record NodeFacts(NodeName Node)
{
    public DiskReport Disk { get; init; } = DiskReport.Fine;

    /// <summary>The highest that its program knows; 0: it does not say.</summary>
    public int FeatureLevel { get; init; }

    /// <summary>Null if the node agrees to <see cref="FeatureLevel"/> without a wait, as earlier releases do.</summary>
    public LevelWaitReport? LevelWait { get; init; }

    /// <summary>As the controller, it adds replicas to every group that has fewer. 0: it adds none, or does not say.
    /// </summary>
    public int ReplicasWanted { get; init; }

    /// <summary>The zone in which its settings want leaders; empty if they name none.</summary>
    public string PreferredLeaderZone { get; init; } = "";

    /// <summary>The other nodes that it speaks with, and where each says that it is.</summary>
    public ImmutableArray<KeyValuePair<NodeName, string>> Heard { get; init; } = [];

    public ImmutableArray<ReplicaFacts> Replicas { get; init; } = [];

    /// <summary>The requests per second that the node has received for the busiest shards.</summary>
    public ImmutableArray<KeyValuePair<ShardId, double>> ShardRates { get; init; } = [];

    /// <summary>Its other requests per second: those for several shards, or for shards that it does not name.</summary>
    public double OtherRequestRate { get; init; }
}
