using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Says which replicas on which nodes should form a group. The group's own Raft log decides its actual
/// membership. The first replica that is not leaving is the preferred leader.</summary>
/// <param name="Version">Starts at 1, and rises by one with every change of this group's placement.</param>
internal sealed record Placement(GroupId Group, long Version, ImmutableArray<ReplicaPlacement> Replicas)
{
    private readonly ImmutableArray<ReplicaId> founders;
    private readonly ReplicaId newest;

    /// <summary>The replicas that the group was formed with, even if they have left since. Every replica, including one
    /// that was added later, starts its recovery from this membership (<c>RaftReplay</c>). If none were set, this is
    /// the group's first placement, and its replicas are the founders.</summary>
    public ImmutableArray<ReplicaId> Founders
    {
        get => founders.IsDefaultOrEmpty ? [.. Replicas.Select(replica => replica.Replica)] : founders;
        init => founders = value;
    }

    /// <summary>The greatest number that any replica of the group has had, even if that replica was dropped.</summary>
    internal ReplicaId Newest
    {
        get => Hosted.Select(replica => replica.Replica).Append(newest).Max();
        init => newest = value;
    }

    /// <summary>The replicas on read-only nodes and the <see cref="Standbys"/>, in the order of their numbers. They
    /// are learners.</summary>
    /// <remarks>They are kept apart from <see cref="Replicas"/>, so that nothing which counts a majority, chooses a
    /// leader or judges redundancy can take them for voters.</remarks>
    internal ImmutableArray<ReplicaPlacement> ReadOnly { get; init; } = [];

    /// <summary>The learners on voting nodes that wait to be promoted. A group with one voter has them instead of a
    /// second voter, because it would stop whenever either of two voters is down.</summary>
    internal IEnumerable<ReplicaPlacement> Standbys => ReadOnly.Where(replica => replica.IsStandby);

    /// <summary>Every replica that some node is to host, whether it is meant to vote or not.</summary>
    internal ImmutableArray<ReplicaPlacement> Hosted => Replicas.AddRange(ReadOnly);

    /// <summary>The replicas that are not leaving: the members that the group is to have.</summary>
    public IEnumerable<ReplicaPlacement> Staying => Replicas.Where(replica => !replica.IsLeaving);

    /// <summary>Returns the entry of <see cref="Replicas"/> with this ID, or null if there is none.</summary>
    public ReplicaPlacement? Find(ReplicaId replica) => Replicas.FirstOrDefault(placed => placed.Replica == replica);

    /// <summary>Returns the standby in the node's current data directory, or null if there is none.</summary>
    internal ReplicaPlacement? StandbyOn(NodeRecord node) =>
        Standbys.FirstOrDefault(replica => replica.Node == node.Name && replica.Incarnation == node.Incarnation);

    /// <summary>Returns the next version of this placement, with the given replicas.</summary>
    public Placement Next(ImmutableArray<ReplicaPlacement> replicas) =>
        this with { Version = Version + 1, Replicas = replicas, Founders = Founders, Newest = Newest };

    public bool Equals(Placement? other) =>
        other is not null && Group == other.Group && Version == other.Version && Replicas.SequenceEqual(other.Replicas)
        && Founders.SequenceEqual(other.Founders) && Newest == other.Newest && ReadOnly.SequenceEqual(other.ReadOnly);

    public override int GetHashCode() => HashCode.Combine(Group, Version, Replicas.Length);
}
