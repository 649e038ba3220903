using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Decides when a node that does not create the cluster has joined it. Existing members send the node the state of the
/// meta group, and it has joined once that state lists it. The class is not thread-safe.
/// </summary>
internal sealed class Joiner
{
    private readonly NodeRecord self;

    /// <param name="self">This node, with the incarnation of its data directory.</param>
    /// <param name="kept">The record in this node's data directory, or null if it has none.</param>
    public Joiner(NodeRecord self, BootstrapRecord? kept)
    {
        this.self = self;
        Record = kept;
    }

    /// <summary>The record that is durable on this node. It is null until the node belongs to a cluster.</summary>
    public BootstrapRecord? Record { get; private set; }

    /// <summary>Describes a problem with the last state that waiting cannot fix. Null if there is none.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Checks whether a state of the meta group admits this node, and updates <see cref="Refusal"/>.</summary>
    /// <returns>The record that makes the node a member, which the caller writes durably and then passes to
    /// <see cref="Persisted"/>. Null if the node is not admitted yet, is refused, or already has a record.</returns>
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

    /// <summary>Call when the record that <see cref="MetaSeen"/> returned is durable.</summary>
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
