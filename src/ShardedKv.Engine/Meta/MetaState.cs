using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Failover;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>An immutable snapshot of the cluster's metadata at one position of the meta group's log.</summary>
/// <param name="Version">The log index of the newest change, plus an offset after a recovery. Of two states of one
/// cluster, the one with the greater version is newer.</param>
/// <param name="Configurations">All published configurations, in order from number 1.</param>
/// <param name="Placements">The placements of g0 and of every data group.</param>
/// <param name="Epoch">The newest controller epoch, which fences off earlier controllers. It is 0 until one is
/// acquired.</param>
/// <param name="EpochHolder">The controller that acquired the epoch. It is empty until one has.</param>
/// <param name="NextGroup">The number that the next group gets. No number is issued twice.</param>
/// <param name="NextReplica">The number that the next replica of any group gets.</param>
internal sealed record MetaState(
    ClusterId Cluster,
    StoreLimits Limits,
    int ShardCount,
    long Version,
    ImmutableSortedDictionary<NodeName, NodeRecord> Nodes,
    ImmutableArray<Configuration> Configurations,
    ImmutableSortedDictionary<GroupId, Placement> Placements,
    long Epoch,
    string EpochHolder,
    int NextGroup,
    long NextReplica)
{
    public static readonly GroupId MetaGroup = new(0);

    /// <summary>The most drained nodes that are remembered. Beyond that, the oldest is forgotten.</summary>
    public const int DrainedMax = 1024;

    /// <summary>The feature level that the cluster's nodes must support. No node writes a command that needs a higher
    /// one.</summary>
    public int FeatureLevel { get; init; } = FeatureLevels.Known;

    /// <summary>True if the cluster serves nothing until its level has risen. Until then its stores also keep their
    /// formats, so that its old program can run again.</summary>
    internal bool IsBelowOldestLevel => FeatureLevel < FeatureLevels.Oldest;

    /// <summary>The next configuration, which is announced so that shards can be copied but is not in force yet. Null
    /// if there is no plan.</summary>
    public Configuration? Planned { get; init; }

    /// <summary>The operation that <see cref="Planned"/> belongs to. Null if there is no plan.</summary>
    public RequestId? PlannedFor { get; init; }

    /// <summary>The pending operations in the order of their submission, interleaved with the latest finished ones in
    /// the order in which they finished.</summary>
    public ImmutableArray<Operation> Operations { get; init; } = [];

    /// <summary>The groups that get no more shards, each with the number of the configuration at which it left. They
    /// keep their placements until they are dissolved.</summary>
    public ImmutableSortedDictionary<GroupId, ConfigNumber> Left { get; init; } =
        ImmutableSortedDictionary<GroupId, ConfigNumber>.Empty;

    /// <summary>The drained nodes with the data directories that they had, oldest first and at most
    /// <see cref="DrainedMax"/>. A node that has been forgotten may register again, and then has no replicas.</summary>
    public ImmutableArray<DrainedNode> Drained { get; init; } = [];

    /// <summary>Nodes that the cluster has retired, with their data directories. They may join again, unless an
    /// operator drains them first. Ordered and bounded like <see cref="Drained"/>, and empty below its feature level.
    /// </summary>
    internal ImmutableArray<DrainedNode> Retired { get; init; } = [];

    /// <summary>The latest recovery from a lost majority. Null if the cluster has never been recovered.</summary>
    internal RecoveryRecord? Recovery { get; init; }

    internal AccessRecord Access { get; init; } = AccessRecord.None;

    internal OriginRecord Origin { get; init; } = OriginRecord.None;

    internal VerdictRecord Verdicts { get; init; } = VerdictRecord.None;

    /// <summary>The result of <see cref="PinnedShards.Of"/> when the last operation finished. It is empty below its
    /// feature level.</summary>
    internal ImmutableSortedSet<ShardId> Pinned { get; init; } = [];

    /// <summary>The nodes that may hold voting replicas, which are all but the read-only ones.</summary>
    internal ImmutableSortedDictionary<NodeName, NodeRecord> VotingNodes =>
        Nodes.RemoveRange(Nodes.Values.Where(node => node.IsReadOnly).Select(node => node.Name));

    internal bool IsReadOnly(NodeName node) => Nodes.TryGetValue(node, out var record) && record.IsReadOnly;

    internal bool IsRetired(NodeName node) => Retired.Any(retired => retired.Name == node);

    /// <summary>Whether the node has left, and a drain bars its last data directory from joining again.</summary>
    internal bool IsKeptOut(NodeName node) =>
        !Nodes.ContainsKey(node) && !IsRetired(node) && Drained.Any(drained => drained.Name == node);

    /// <summary>Returns a short description for log messages.</summary>
    public override string ToString() => $"state {Version} of cluster {Cluster}";

    /// <summary>Returns the newest published configuration, or the empty one (number 0) if there is none yet.</summary>
    public Configuration LastConfiguration() => Configurations.IsEmpty ? Configuration.Empty : Configurations[^1];

    /// <summary>Returns the configuration with this number, the empty one for 0, or null if it has not been
    /// published.</summary>
    public Configuration? ConfigurationOf(ConfigNumber number) => number.Value switch
    {
        0 => Configuration.Empty,
        > 0 when number.Value <= Configurations.Length => Configurations[(int)number.Value - 1],
        _ => null,
    };

    /// <summary>Returns all groups except g0, in the order of their numbers.</summary>
    public ImmutableArray<GroupId> DataGroups() => [.. Placements.Keys.Where(group => group != MetaGroup)];

    /// <summary>Returns the data groups among which shards are balanced, in the order of their numbers. Groups that
    /// have left or are still joining are excluded.</summary>
    public ImmutableArray<GroupId> Members()
    {
        var joining =
            Operations.Where(operation => operation.IsPending).SelectMany(operation => operation.Formed).ToHashSet();
        return [.. DataGroups().Where(group => !Left.ContainsKey(group) && !joining.Contains(group))];
    }

    /// <summary>Whether the group once existed and has been dissolved, so that no other group needs to answer it any
    /// more. The result is false for a group that was formed after this state.</summary>
    public bool IsDissolved(GroupId group) => group.Value < NextGroup && !Placements.ContainsKey(group);

    /// <summary>Returns the nodes that pending drains name. They get no new replicas.</summary>
    public ImmutableSortedSet<NodeName> Draining() =>
        [.. Operations.Where(operation => operation.IsPending)
            .SelectMany(operation => operation.Body is Drain drain ? drain.Nodes : [])];

    /// <summary>Returns the oldest pending operation, or null if there is none. Drains are skipped, because they do not
    /// queue behind other operations.</summary>
    public Operation? OldestPending() =>
        Operations.FirstOrDefault(operation => operation is { IsPending: true, Body: not Drain });

    /// <summary>Returns the operation with this ID, or null if it was never submitted or has been forgotten.</summary>
    public Operation? OperationOf(RequestId id) => Operations.FirstOrDefault(operation => operation.Id == id);
}
