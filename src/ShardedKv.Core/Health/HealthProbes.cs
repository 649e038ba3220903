using System.Collections.Immutable;

namespace ShardedKv.Core.Health;

/// <summary>What <c>skv</c> has found out by asking the nodes itself. It counts for more than one node's status,
/// because a node cannot tell a dead peer from a broken network.</summary>
internal sealed record HealthProbes
{
    public static readonly HealthProbes None = new();

    /// <summary>For each node that was asked, why it is not ready, or null if it is.</summary>
    public IReadOnlyDictionary<string, string?> Readiness { get; init; } = ImmutableDictionary<string, string?>.Empty;

    /// <summary>The nodes that have given their own status.</summary>
    public IReadOnlyList<string> Running { get; init; } = [];

    /// <summary>What the node waits for, if it has found no cluster yet.</summary>
    public string? Waiting { get; init; }
}
