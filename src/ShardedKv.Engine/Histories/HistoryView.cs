using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Histories;

/// <summary>An immutable snapshot of what a node's links need to know about its history.</summary>
/// <param name="Own">Null while the node belongs to no cluster.</param>
/// <param name="State">The state of the meta group from which <paramref name="Own"/> was derived, or null if there is
/// none.</param>
internal sealed record HistoryView(NodeRecord Self, HistoryReport? Own, MetaState? State)
{
    /// <summary>Returns the report to send to a peer, or null if this node has no history.</summary>
    public HistoryReport? ReportTo(NodeName peer) =>
        Own is null ? null : Own with { Member = HistoryReport.MemberOf(State, peer) };

    /// <inheritdoc cref="HistoryRules.ContactWith"/>
    public Contact ContactWith(NodeName peer, DirectoryId incarnation, ClusterId? cluster, HistoryReport? theirs) =>
        ReportTo(peer) is { } own
            ? HistoryRules.ContactWith(own, Self, theirs, incarnation, cluster)
            : theirs is { IsStopped: true } ? Contact.None : Contact.Full;
}
