using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Core.Operations;

/// <summary>
/// An immutable copy of the cluster's metadata: its shard maps, groups and administrative operations. For the health of
/// the nodes, see <see cref="Actors.Status.ClusterStatus"/>.
/// </summary>
/// <param name="Cluster">The cluster's id.</param>
/// <param name="FeatureLevel">
/// The level of features that the cluster uses. It rises after all nodes are upgraded; see
/// <see cref="IClusterOperator.RaiseFeatureLevelAsync"/>.
/// </param>
/// <param name="Limits">The limits that the cluster was created with.</param>
/// <param name="Configurations">Every shard map that was published, from number 1 on.</param>
/// <param name="Groups">
/// The nodes that currently hold each group's replicas, with the preferred leader first. It includes the meta group
/// (group 0), but not dissolved groups.
/// </param>
/// <param name="Operations">
/// All pending operations, in the order of their submission, and the last <see cref="FinishedMax"/> finished ones, in
/// the order in which they finished.
/// </param>
public sealed record ClusterRecord(
    ClusterId Cluster,
    int FeatureLevel,
    StoreLimits Limits,
    ImmutableArray<Configuration> Configurations,
    ImmutableSortedDictionary<GroupId, ImmutableArray<NodeName>> Groups,
    ImmutableArray<Operation> Operations)
{
    /// <summary>How many finished operations the cluster remembers.</summary>
    public const int FinishedMax = 64;

    /// <inheritdoc cref="Core.Configurations.ConfigurationDocument.HeldFor"/>
    internal string? HeldFor { get; init; }

    internal bool RequiresLogin { get; init; }

    /// <summary>Returns the newest shard map, or <see cref="Configuration.Empty"/> if none was published yet.</summary>
    public Configuration LastConfiguration() => Configurations.IsEmpty ? Configuration.Empty : Configurations[^1];

    /// <summary>
    /// Returns the shard map with this number, or null if it was not published. Number 0 gives
    /// <see cref="Configuration.Empty"/>.
    /// </summary>
    public Configuration? ConfigurationOf(ConfigNumber number) =>
        number == Configuration.Empty.Number ? Configuration.Empty : Configurations.FirstOrDefault(configuration => configuration.Number == number);

    /// <summary>
    /// Returns the operation with this id, or null if it was never submitted or is no longer remembered.
    /// </summary>
    public Operation? OperationOf(RequestId id) => Operations.FirstOrDefault(operation => operation.Id == id);

    /// <summary>Returns a short description for logs.</summary>
    public override string ToString() => $"record of cluster {Cluster} at {LastConfiguration().Number}";
}

/// <summary>
/// The result of <see cref="IClusterOperator.RecordAsync"/>: <see cref="Confirmed"/> or <see cref="NotConfirmed"/>.
/// </summary>
public abstract record RecordAnswer
{
    private RecordAnswer()
    {
    }

    /// <summary>The metadata, including every change that was acknowledged before the call.</summary>
    public sealed record Confirmed(ClusterRecord Record) : RecordAnswer;

    /// <summary>A majority of the meta group did not confirm the metadata in time. It is safe to retry.</summary>
    public sealed record NotConfirmed(string Reason) : RecordAnswer;
}
