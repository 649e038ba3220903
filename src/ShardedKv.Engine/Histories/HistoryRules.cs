using ShardedKv.Core.Bootstrap;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Bootstrap;

namespace ShardedKv.Engine.Histories;

/// <summary>A node has heard of a history, by a link, a call, discovery, Akka.Cluster or a state of the meta group.
/// The ways differ only in the evidence that they give.</summary>
internal sealed record Meeting(HistoryReport Other)
{
    /// <summary>The other was found where this node expects its own cluster, or has looked for a member here.</summary>
    public bool IsInOwnPlace { get; init; }

    /// <summary>The other is the older one, whatever the clocks say.</summary>
    public bool IsKnownOlder { get; init; }

    /// <summary>The report was made for this node, so its <see cref="HistoryReport.Member"/> means something.</summary>
    public bool IsPersonal { get; init; }

    /// <summary>Unrelated stores may well meet in this way, so that is not worth a warning.</summary>
    public bool MayBeIntended { get; init; }

    /// <summary>The data directory of the node that has spoken; null if it is not known.</summary>
    public IncarnationId? Peer { get; init; }
}

/// <summary>How much two nodes may tell each other, in ascending order.</summary>
internal enum Contact
{
    None,

    /// <summary>No replica hears the other node, and no request passes.</summary>
    StatusOnly,

    Full,
}

/// <summary>The only place that decides what follows when two histories meet.</summary>
internal static class HistoryRules
{
    /// <summary>A history stops for another in two cases, unless an operator has chosen to keep it.</summary>
    public static bool MustStop(HistoryReport own, NodeRecord self, Meeting meeting) => KinshipOf(own, meeting.Other)
        switch
    {
        _ when meeting.Other.IsStopped => false,

        // A list of the lost nodes could only be incomplete. So a node goes on only if it is named as a survivor.
        Kinship.Predecessor => meeting.IsPersonal && !meeting.Other.Names(self)
            && own.History.IsReplacedBy(meeting.Other.History, own.Choice?.Rejected),
        Kinship.Unrelated => own.Choice is null && IsAccident(own, meeting),
        _ => false,
    };

    /// <summary>The nodes of a stopped history still run their replicas among themselves, so that each applies its log,
    /// and its data can be saved whole.</summary>
    /// <param name="own">As it is said to the peer.</param>
    /// <param name="theirs">Null from a client, an empty node or an earlier release.</param>
    /// <param name="cluster">The peer's; null if it has none.</param>
    public static Contact ContactWith(
        HistoryReport own, NodeRecord self, HistoryReport? theirs, IncarnationId peer, ClusterId? cluster)
    {
        if (theirs is null)
        {
            // An earlier release learns from its link that its cluster has yielded, but would take a node that a
            // recovery has given up for one that still runs.
            return cluster is { } other && other.Value != own.History.Cluster ? Contact.None
                : own.Choice is not { IsStopped: true } choice ? Contact.Full
                : choice.Other.History.Cluster != own.History.Cluster ? Contact.StatusOnly
                : Contact.None;
        }

        return KinshipOf(own, theirs) switch
        {
            Kinship.Same => own.IsStopped == theirs.IsStopped ? Contact.Full : Contact.StatusOnly,
            _ when own.IsStopped || theirs.IsStopped => Contact.None,
            Kinship.Predecessor when theirs.Names(self) => Contact.Full,
            Kinship.Successor when own.Member == new NameClaim(peer, theirs.Address) => Contact.Full,
            _ => Contact.None,
        };
    }

    public static Kinship KinshipOf(HistoryReport own, HistoryReport other) =>
        own.History.Cluster == other.History.Cluster && (own.IsBlank || other.IsBlank)
            ? Kinship.Same
            : own.History.To(other.History);

    /// <summary>Empty nodes have founded this cluster a moment ago, because they did not find the other.</summary>
    private static bool IsAccident(HistoryReport own, Meeting meeting)
    {
        var (cluster, other) = (new ClusterId(own.History.Cluster), meeting.Other);
        return own is { History: { IsRestored: false, Recoveries.IsEmpty: true }, TimeOfDay: { } now }
            && ClusterAges.IsNew(cluster, now)
            && meeting.IsInOwnPlace && other.HasMajority
            && (meeting.IsKnownOlder
                || ClusterAges.IsOlder(new ClusterId(other.History.Cluster), other.TimeOfDay, than: cluster, now));
    }
}
