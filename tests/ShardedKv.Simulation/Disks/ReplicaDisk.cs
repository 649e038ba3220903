using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Simulation.Disks;

/// <summary>What one replica leaves behind when its process ends.</summary>
/// <param name="initial">The members in the group's first placement.</param>
internal sealed class ReplicaDisk(GroupId group, ReplicaId replica, Membership initial)
{
    public GroupId Group => group;

    public ReplicaId Replica => replica;

    public Membership Initial => initial;

    /// <summary>It is marked as removed, and has forgotten what it held.</summary>
    public bool IsLeaving { get; init; }

    public SimulatedJournal Journal { get; } = new(initial);

    public SimulatedStore Store { get; } = new();

    /// <summary>A sync failed: what the disk holds of it may read back and be gone after the next crash. Down until an operator has
    /// repaired it.</summary>
    public bool NeedsRepair { get; set; }

    public override string ToString() => $"{group}/{replica}";
}
