using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;

namespace ShardedKv.Engine.Histories;

/// <summary>What a node's links need to know of its history, at one moment.</summary>
/// <param name="Own">Null while the node belongs to no cluster.</param>
/// <param name="State">The state of the meta group that <paramref name="Own"/> was made of; null if there is none.
/// </param>
internal sealed record HistoryView(NodeRecord Self, HistoryReport? Own, MetaState? State)
{
    /// <summary>What this node says to another; null if it has no history.</summary>
    public HistoryReport? ReportTo(NodeName peer) =>
        Own is null ? null : Own with { Member = HistoryReport.MemberOf(State, peer) };

    /// <inheritdoc cref="HistoryRules.ContactWith"/>
    public Contact ContactWith(NodeName peer, IncarnationId incarnation, ClusterId? cluster, HistoryReport? theirs) =>
        ReportTo(peer) is { } own
            ? HistoryRules.ContactWith(own, Self, theirs, incarnation, cluster)
            : theirs is { IsStopped: true } ? Contact.None : Contact.Full;
}
