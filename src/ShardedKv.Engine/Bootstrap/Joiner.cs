using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;

namespace ShardedKv.Core.Bootstrap;

/// <summary>The way into a cluster for a node that the settings do not name among the first voters: the members that they name tell it the
/// state of g0, and it belongs to the cluster once that state names it. One caller.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Joiner
{
    private readonly NodeRecord self;

    /// <param name="self">This node, with the incarnation of its data directory.</param>
    /// <param name="kept">What this node's data directory holds; null when it is fresh.</param>
    public Joiner(NodeRecord self, BootstrapRecord? kept)
    {
        this.self = self;
        Record = kept;
    }

    /// <summary>What stands here durably; null while the node is fresh.</summary>
    public BootstrapRecord? Record { get; private set; }

    /// <summary>Something is wrong that no waiting mends, in words; null: nothing is.</summary>
    public string? Refusal { get; private set; }

    /// <summary>A state of g0 has come.</summary>
    /// <returns>What makes the node one of the cluster, to be made durable and then told to <see cref="Persisted"/>; null: nothing new.</returns>
    public BootstrapRecord? MetaSeen(MetaState state)
    {
        if (Record is { } here && here.Cluster != state.Cluster)
        {
            Refusal =
                $"a peer sent the state of cluster {state.Cluster}, but this node belongs to cluster {here.Cluster}";
            return null;
        }

        // A voter that is restarted as a read-only node goes on following the cluster, because its groups need it.
        var ofNewcomer = Record is null ? Registration.Refusal(state, self) : null;
        Refusal = Registration.Refusal(state, self with { IsReadOnly = false }) is not { } reason ? ofNewcomer
            : Registration.IsDrained(state, self) ? reason
            : $"{reason}: its data directory was lost; remove it from the cluster, then let it join as a new node";
        return Record is null && Refusal is null && !Registration.IsDue(state, self) ? RecordOf(state) : null;
    }

    /// <summary>The record that <see cref="MetaSeen"/> returned is durable.</summary>
    public void Persisted(BootstrapRecord record) => Record = record;

    /// <remarks>The record leaves this node out, even if g0 is already placed on it. A node that finds itself in its
    /// record starts its replica with the record's members as g0's first voters, which they need not be.</remarks>
    private BootstrapRecord RecordOf(MetaState state) => new(
        state.Cluster,
        [
            .. state.Placements[MetaState.MetaGroup].Replicas
                .Where(replica => replica.Node != self.Name || replica.Incarnation != self.Incarnation)
                .Select(replica => MemberOf(replica, state.Nodes.GetValueOrDefault(replica.Node))),
        ]);

    private static BootstrapMember MemberOf(ReplicaPlacement replica, NodeRecord? node) =>
        new(replica.Node, replica.Incarnation, replica.Replica, node?.Address ?? "", node?.HttpAddress ?? "")
        {
            Zone = node?.Zone ?? "",
        };
}
