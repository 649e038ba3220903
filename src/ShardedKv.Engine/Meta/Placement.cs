using System.Collections.Immutable;
using ShardedKv.Raft;

namespace ShardedKv.Core.Configurations;

/// <summary>Which replicas on which nodes are to form a group; who does, its own log says. The first that stays is the preferred leader.</summary>
/// <param name="Version">Rises by one with every change of this group's placement, from 1.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Placement(GroupId Group, long Version, ImmutableArray<ReplicaPlacement> Replicas)
{
    private readonly ImmutableArray<ReplicaId> founders;
    private readonly ReplicaId newest;

    /// <summary>The replicas that the group was formed with, whatever became of them: where a replica's recovery begins, also of one that was added
    /// later (Life.Recovery). They stay when the placement changes; a placement that names none is the first.</summary>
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

    /// <summary>The replicas that wait for a vote, on nodes that may have one. A group with one voter has them instead
    /// of a second voter, because it would stop whenever either of two voters is down.</summary>
    internal IEnumerable<ReplicaPlacement> Standbys => ReadOnly.Where(replica => replica.IsStandby);

    /// <summary>Every replica that some node is to host, whether it is meant to vote or not.</summary>
    internal ImmutableArray<ReplicaPlacement> Hosted => Replicas.AddRange(ReadOnly);

    /// <summary>The replicas that are not leaving: the members that the group is to have.</summary>
    public IEnumerable<ReplicaPlacement> Staying => Replicas.Where(replica => !replica.IsLeaving);

    /// <summary>Null when the placement does not name it.</summary>
    public ReplicaPlacement? Find(ReplicaId replica) => Replicas.FirstOrDefault(placed => placed.Replica == replica);

    /// <returns>Null if the node has none.</returns>
    internal ReplicaPlacement? StandbyOn(NodeRecord node) =>
        Standbys.FirstOrDefault(replica => replica.Node == node.Name && replica.Incarnation == node.Incarnation);

    /// <summary>The next version.</summary>
    public Placement Next(ImmutableArray<ReplicaPlacement> replicas) =>
        this with { Version = Version + 1, Replicas = replicas, Founders = Founders, Newest = Newest };

    public bool Equals(Placement? other) =>
        other is not null && Group == other.Group && Version == other.Version && Replicas.SequenceEqual(other.Replicas)
        && Founders.SequenceEqual(other.Founders) && Newest == other.Newest && ReadOnly.SequenceEqual(other.ReadOnly);

    public override int GetHashCode() => HashCode.Combine(Group, Version, Replicas.Length);
}
