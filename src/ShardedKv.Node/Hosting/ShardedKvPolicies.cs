namespace ShardedKv.Node;

/// <summary>
/// The names of the application's authorization policies that protect the store's endpoints. A request must meet the
/// policy for everything that it does, so a transaction that reads and writes needs both.
/// </summary>
public sealed class ShardedKvPolicies
{
    /// <summary>The policy for reading, listing and watching keys.</summary>
    public required string Read { get; init; }

    /// <summary>The policy for writing and deleting keys, and for locks.</summary>
    public required string Write { get; init; }

    /// <summary>
    /// The policy for the cluster's status and metrics, and for changes to the cluster. A backup also needs
    /// <see cref="Read"/>, and a restore also needs <see cref="Write"/>.
    /// </summary>
    public required string Operate { get; init; }

    /// <summary>
    /// The policy for health checks, which also allows reading the metrics. If it is null, health checks need no
    /// login, and the metrics need <see cref="Operate"/>.
    /// </summary>
    public string? Health { get; init; }
}
