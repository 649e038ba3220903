using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Deployments;
using ShardedKv.Raft;

namespace ShardedKv.Simulation.Cluster;

/// <summary>What one process is started with.</summary>
/// <param name="BootstrapNodes">As in the node's settings.</param>
/// <param name="Random">The process's own source of chance.</param>
internal sealed record NodeSetup(ImmutableArray<NodeName> BootstrapNodes, SeededRandom Random)
{
    /// <summary>Until then, every state of the meta group that is sent to the process is lost.</summary>
    public TimeSpan MissesStatesUntil { get; init; }

    public required HostTraits Host { get; init; }

    /// <summary>The version of the meta group's newest committed state when the process started.</summary>
    public long CommittedVersion { get; init; }

    public Guid NewId() => new([.. BitConverter.GetBytes(Random.NextUInt64()), .. new byte[8]]);
}
