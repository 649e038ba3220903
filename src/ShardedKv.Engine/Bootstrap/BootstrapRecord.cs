using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Records which cluster a node belongs to: the cluster's ID, and the first voters of the meta group in the order of
/// the settings.
/// </summary>
/// <remarks>
/// The first bootstrap node creates the record once, and all bootstrap nodes store the same one. A node that joins
/// later stores a record of its own, which <see cref="Joiner"/> builds.
/// </remarks>
internal sealed record BootstrapRecord(ClusterId Cluster, ImmutableArray<BootstrapMember> Members)
{
    /// <summary>
    /// True if a bootstrap node has asked for a restore, so the cluster serves nothing until that is done.
    /// </summary>
    internal bool RestoresOnStart { get; init; }

    /// <returns>Null when the node is not a member.</returns>
    public BootstrapMember? Find(NodeName node) => Members.FirstOrDefault(member => member.Name == node);

    /// <summary>Returns the initial membership of the meta group.</summary>
    public Membership Voters() => Membership.Of(Members.Select(member => member.Replica));

    public bool Equals(BootstrapRecord? other) =>
        other is not null && Cluster == other.Cluster && Members.SequenceEqual(other.Members);

    public override int GetHashCode() => HashCode.Combine(Cluster, Members.Length);
}
