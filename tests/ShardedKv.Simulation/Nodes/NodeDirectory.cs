using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;
using ShardedKv.Engine.Histories;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Simulation.Disks;

namespace ShardedKv.Simulation.Nodes;

/// <summary>A node's data directory: the incarnation that was made with it, its replicas' files, and the tombstones of those that
/// were removed.</summary>
internal sealed class NodeDirectory(DirectoryId incarnation) : IReplicaRecords
{
    private readonly SortedDictionary<GroupId, ReplicaDisk> _replicas = [];
    private readonly Dictionary<GroupId, ReplicaId> _tombstones = [];

    public DirectoryId Incarnation => incarnation;

    /// <summary>Null until the node belongs to a cluster. Only used where the meta group is real.</summary>
    public BootstrapRecord? Bootstrap { get; set; }

    /// <summary>The newest encoded state of the meta group that another node sent; null: none.</summary>
    public ReadOnlyMemory<byte>? SavedMeta { get; set; }

    /// <summary>How long the node has waited for its feature level. An old version that starts discards it.</summary>
    public TimeSpan? LevelWait { get; set; }

    /// <summary>What the node has saved of its history; null: nothing.</summary>
    public HistoryReport? History { get; set; }

    /// <summary>The node has never been ready with this directory.</summary>
    public bool IsNew { get; set; } = true;

    public IEnumerable<ReplicaDisk> Replicas => _replicas.Values;

    IReadOnlyList<HostedReplica> IReplicaRecords.Replicas => [.. _replicas.Values.Select(disk => new HostedReplica(disk.Group, disk.Replica, disk.Initial))];

    public ReplicaDisk? Find(GroupId group) => _replicas.GetValueOrDefault(group);

    public ReplicaId Tombstone(GroupId group) => _tombstones.GetValueOrDefault(group);

    public bool IsLeaving(HostedReplica hosted) => _replicas[hosted.Group].IsLeaving;

    /// <summary>No simulated store is found to differ by its own replica.</summary>
    public string? WithdrawnFor(HostedReplica hosted) => null;

    public void Add(ReplicaDisk disk) => _replicas.Add(disk.Group, disk);

    /// <summary>The replica is marked as removed, and what it held is being deleted: all of it is gone at once.</summary>
    public void Empty(ReplicaDisk disk) => _replicas[disk.Group] = new ReplicaDisk(disk.Group, disk.Replica, disk.Initial) { IsLeaving = true };

    public void Remove(ReplicaDisk disk)
    {
        _replicas.Remove(disk.Group);
        _tombstones[disk.Group] =
            Engine.Bootstrap.Tombstone.After(disk.Replica, _tombstones.GetValueOrDefault(disk.Group));
    }
}
