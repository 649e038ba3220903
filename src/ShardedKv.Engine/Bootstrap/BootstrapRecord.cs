using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;

namespace ShardedKv.Core.Bootstrap;

/// <summary>What makes a node one of a cluster's first: the cluster's id and the first voters of g0, in the order in which the
/// settings name them. Written once by the first of them, the same at all.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BootstrapRecord(ClusterId Cluster, ImmutableArray<BootstrapMember> Members)
{
    /// <summary>One of the members has asked for a restore, so the cluster serves nothing before that.</summary>
    internal bool RestoresOnStart { get; init; }

    /// <returns>Null when the node is not a member.</returns>
    public BootstrapMember? Find(NodeName node) => Members.FirstOrDefault(member => member.Name == node);

    /// <summary>The first voters of g0.</summary>
    public Membership Voters() => Membership.Of(Members.Select(member => member.Replica));

    public bool Equals(BootstrapRecord? other) =>
        other is not null && Cluster == other.Cluster && Members.SequenceEqual(other.Members);

    public override int GetHashCode() => HashCode.Combine(Cluster, Members.Length);
}
