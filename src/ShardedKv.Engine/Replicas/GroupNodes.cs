using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Replicas;

/// <summary>Tracks the nodes and disks of a group's replicas, and decides whether clients' writes must be refused for
/// lack of disk space.</summary>
internal sealed class GroupNodes(RaftDriver driver)
{
    private ImmutableSortedDictionary<ReplicaId, NodeName> nodes = ImmutableSortedDictionary<ReplicaId, NodeName>.Empty;
    private ImmutableDictionary<NodeName, DiskReport> reports = ImmutableDictionary<NodeName, DiskReport>.Empty;
    private ImmutableArray<ReplicaId> readOnly = [];
    private Membership? refusedFor;

    /// <summary>The disks of the group's replicas, without those of read-only nodes, which decide nothing.</summary>
    public GroupDisks Disks { get; private set; } = GroupDisks.Unknown;

    /// <summary>The reply to clients' writes while no quorum has free disk space. Null if writes are accepted, or if
    /// this replica does not lead.</summary>
    public ReadOnly? Refusal { get; private set; }

    /// <returns><see cref="Refusal"/>, unless the write may use the disks' reserve.</returns>
    public ReadOnly? RefusalOf(ReadOnlyMemory<byte> command)
    {
        // The members may have changed since the last tick, and the new ones may have room.
        if (Refusal is not null && !ReferenceEquals(driver.Status.Membership, refusedFor))
        {
            UpdateRefusal();
        }

        if (Refusal is null || ReserveRules.LowestAcceptedLevel(command) is not { } level)
        {
            return Refusal;
        }

        return Disks.HaveReserve(driver.Status.Membership, level)
            ? null
            : new ReadOnly($"the disk reserve is too low even for this request; {Refusal.Reason}");
    }

    /// <summary>Returns the replica's node, or null if it is unknown.</summary>
    public NodeName? NodeOf(ReplicaId? replica) =>
        replica is { } known && nodes.TryGetValue(known, out var node) ? node : null;

    public void SetLocations(ImmutableSortedDictionary<ReplicaId, NodeName> known)
    {
        if (!ReferenceEquals(known, nodes))
        {
            nodes = known;
            Update();
        }
    }

    /// <summary>Learns which replicas are read-only, and tells Raft.</summary>
    public void ApplyPlacement(Placement? placement)
    {
        if (placement is not null && !placement.ReadOnly.Select(placed => placed.Replica).SequenceEqual(readOnly))
        {
            readOnly = [.. placement.ReadOnly.Select(placed => placed.Replica)];
            driver.SetReadOnlyLearners(readOnly);
            Update();
        }
    }

    public void SetDiskReports(ImmutableDictionary<NodeName, DiskReport> known)
    {
        if (!ReferenceEquals(known, reports))
        {
            reports = known;
            Update();
        }
    }

    /// <summary>Recomputes <see cref="Refusal"/>. It runs on each tick and when the leader or the disks change. It does
    /// not run for each write, because most disk problems leave a quorum that can write.</summary>
    public void UpdateRefusal()
    {
        Refusal = driver.WithoutSpace is [_, ..] full
            && driver.Status is { Role: ReplicaRole.Leader, Membership: var members } ? RefusalOf(full, members) : null;
        refusedFor = Refusal is null ? null : driver.Status.Membership;
    }

    private void Update()
    {
        Disks = GroupDisks.Of(nodes.RemoveRange(readOnly.Except(driver.Status.Membership.Voters)), reports);
        driver.DisksAre(Disks);
        UpdateRefusal();
    }

    private ReadOnly RefusalOf(ImmutableArray<ReplicaId> full, Membership members) => new(
        $"a majority of the key's {members.Voters.Length} nodes must have free disk space, but "
        + $"{string.Join(", ", full.Select(replica => NodeOf(replica)))} {(full.Length == 1 ? "has" : "have")} less "
        + "than sharded-kv.disk.free-bytes-min; free up space there or delete keys; reads still work, "
        + "and nothing was done");
}
