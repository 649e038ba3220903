using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Engine.Histories;

/// <summary>Describes how a node learned of a history: through a link, a bootstrap call, discovery, Akka.Cluster or a
/// state of the meta group. These sources differ only in the evidence that they provide.</summary>
internal sealed record Meeting(HistoryReport Other)
{
    /// <summary>True if the other history was found where this node expects its own cluster, or if it expected one of
    /// its own members at this node.</summary>
    public bool IsWhereOwnClusterIsExpected { get; init; }

    /// <summary>True if the other history is known to be the older one, whatever the clocks say.</summary>
    public bool IsKnownOlder { get; init; }

    /// <summary>True if the report was made for this node, so that its <see cref="HistoryReport.Member"/> is
    /// meaningful.</summary>
    public bool IsForThisNode { get; init; }

    /// <summary>True if unrelated stores can normally meet like this, so that no warning is needed.</summary>
    public bool MayBeIntended { get; init; }

    /// <summary>The incarnation of the reporting node's data directory, or null if it is unknown.</summary>
    public DirectoryId? Peer { get; init; }
}

/// <summary>How much two nodes may communicate, in ascending order.</summary>
internal enum Contact
{
    None,

    /// <summary>Only status is exchanged. No Raft messages and no requests pass.</summary>
    StatusOnly,

    Full,
}

/// <summary>Decides what happens when two histories meet: whether this node must stop, and how much the two nodes may
/// communicate. No other code makes these decisions.</summary>
internal static class HistoryRules
{
    /// <summary>Whether this node must stop in favor of the other history. It must if a recovery has replaced its
    /// history without naming it as a survivor, or if its cluster was created by accident beside an older one. An
    /// operator's choice to keep its history overrides both.</summary>
    /// <param name="restoresOnStart">True if the node's settings make a new cluster begin with a restore.</param>
    public static bool MustStop(
        HistoryReport own, NodeRecord self, Meeting meeting, bool restoresOnStart = false) =>
        RelationOf(own, meeting.Other) switch
        {
            _ when meeting.Other.IsStopped => false,

            // A list of the lost nodes could be incomplete, so a node continues only if it is named as a survivor.
            HistoryRelation.Predecessor => meeting.IsForThisNode && !meeting.Other.Names(self)
                && own.History.IsReplacedBy(meeting.Other.History, own.Choice?.Rejected),
            HistoryRelation.Unrelated or HistoryRelation.Copy =>
                own.Choice is null && IsAccident(own, meeting, restoresOnStart),
            _ => false,
        };

    /// <summary>Decides how much this node may communicate with a peer. The nodes of a stopped history still replicate
    /// among themselves, so that each applies its log and its data can be saved completely.</summary>
    /// <param name="own">This node's report, as it is sent to the peer.</param>
    /// <param name="theirs">The peer's report, or null if the peer is a client or an empty node.</param>
    /// <param name="cluster">The peer's cluster, or null if it has none.</param>
    public static Contact ContactWith(
        HistoryReport own, NodeRecord self, HistoryReport? theirs, DirectoryId peer, ClusterId? cluster)
    {
        if (theirs is null)
        {
            // A client learns through the link that its cluster has yielded to an older one.
            return cluster is { } other && other.Value != own.History.Cluster ? Contact.None
                : own.Choice is not { IsStopped: true } choice ? Contact.Full
                : choice.Other.History.Cluster != own.History.Cluster ? Contact.StatusOnly
                : Contact.None;
        }

        return RelationOf(own, theirs) switch
        {
            HistoryRelation.Same => own.IsStopped == theirs.IsStopped ? Contact.Full : Contact.StatusOnly,
            _ when own.IsStopped || theirs.IsStopped => Contact.None,
            HistoryRelation.Predecessor when theirs.Names(self) => Contact.Full,
            HistoryRelation.Successor when own.Member == new NameClaim(peer, theirs.Address) => Contact.Full,
            _ => Contact.None,
        };
    }

    public static HistoryRelation RelationOf(HistoryReport own, HistoryReport other) =>
        own.History.Cluster == other.History.Cluster && (own.IsBlank || other.IsBlank)
            ? HistoryRelation.Same
            : own.History.To(other.History);

    /// <summary>Whether empty nodes created this cluster only because they did not find the other, older one.</summary>
    /// <remarks>A leftover of a larger cluster stops nothing, and neither does any cluster after the first hour. But a
    /// standby has no majority however much data it has, and may return at any time to find its voter empty.</remarks>
    private static bool IsAccident(HistoryReport own, Meeting meeting, bool restoresOnStart)
    {
        var (cluster, other) = (new ClusterId(own.History.Cluster), meeting.Other);
        if (own is not { History.Recoveries.IsEmpty: true, TimeOfDay: { } now })
        {
            return false;
        }

        // A restore is an operator's choice, unless the node has made it by itself because its disk was empty.
        var isChosen = own.History.IsRestored && !(restoresOnStart && !other.FewVoters.IsEmpty);
        var hasData = other.HasMajority || !other.AwaitedVoters.IsEmpty;
        var hasTakenItsVoter = other.AwaitedVoters.Intersect(own.FewVoters).Any();
        return !isChosen && meeting.IsWhereOwnClusterIsExpected
            && (hasTakenItsVoter || (hasData && ClusterAges.IsNew(cluster, now)))
            && (meeting.IsKnownOlder
                || ClusterAges.IsOlder(new ClusterId(other.History.Cluster), other.TimeOfDay, than: cluster, now));
    }
}
