using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Controller;

/// <summary>Decides where a group is best led: in the preferred zone if a replica there can lead, as near to the
/// group's majority as possible, and among such nodes on the <see cref="SoleWriter"/>. Everything that moves leaders
/// asks this class, so that no move undoes another.</summary>
/// <param name="zone">The preferred zone; empty if there is none.</param>
internal sealed class LeaderPreference(string zone, NodeDistances distances)
{
    // Availability zones are a few milliseconds apart, and count as equally near. The gap between the two margins is
    // the hysteresis, which needs no memory and so outlasts a change of the controller.
    private static readonly TimeSpan NearMargin = TimeSpan.FromMilliseconds(12);
    private static readonly TimeSpan FarMargin = TimeSpan.FromMilliseconds(20);

    /// <inheritdoc cref="SoleWriter.Node"/>
    public NodeName? Writer { get; init; }

    /// <summary>Whether all replicas are equally good, as on one network without a preferred zone.</summary>
    private bool IsIndifferent => zone.Length == 0 && distances.Longest <= NearMargin;

    /// <summary>Rates a node as the group's leader by comparing it with the group's other replicas.</summary>
    /// <param name="canLead">Whether a replica's node is running and fit to lead. Only those replicas are
    /// compared.</param>
    public LeaderFit FitOf(MetaState state, Placement placement, NodeName node, Func<ReplicaPlacement, bool> canLead) =>
        Writer is { } writer && writer != node && placement.Group != MetaState.MetaGroup
        && placement.Staying.Any(replica => replica.Node == writer && canLead(replica))
        && FitOfPlace(state, placement, writer, canLead) == LeaderFit.Good
            ? LeaderFit.Poor
            : FitOfPlace(state, placement, node, canLead);

    /// <summary>Ranks the nodes for a leader that has to hand over by itself, because its node stops or its disk is
    /// full. The zone counts first, and then the distance from that leader.</summary>
    /// <returns>Lower is better. A node that is left out has the best rank, which is 0.</returns>
    public ImmutableDictionary<NodeName, int> SuccessorRanks(MetaState state, NodeName leader)
    {
        if (IsIndifferent)
        {
            return ImmutableDictionary<NodeName, int>.Empty;
        }

        var others = state.VotingNodes.Keys.Where(node => node != leader).ToList();
        var nearest = others.Min(node => distances.Between(leader, node));
        return others.ToImmutableDictionary(
            node => node,
            node => (zone.Length == 0 || IsInZone(state, node) ? 0 : 2)
                + (Compare(distances.Between(leader, node), nearest) == LeaderFit.Poor ? 1 : 0));
    }

    private static LeaderFit Compare(TimeSpan? own, TimeSpan? best) =>
        own > (1.5 * best) + FarMargin ? LeaderFit.Poor
        : own > (1.25 * best) + NearMargin ? LeaderFit.Tolerable
        : LeaderFit.Good;

    private LeaderFit FitOfPlace(
        MetaState state, Placement placement, NodeName node, Func<ReplicaPlacement, bool> canLead)
    {
        if (IsIndifferent)
        {
            return LeaderFit.Good;
        }

        var rivals = placement.Staying.Where(canLead).Select(replica => replica.Node).ToList();
        var isInZone = IsInZone(state, node);
        if (!isInZone && rivals.Exists(rival => IsInZone(state, rival)))
        {
            return LeaderFit.Poor;
        }

        // An unknown distance counts in favour of the node and against its rivals, so it never causes a move.
        var best = rivals.Where(rival => IsInZone(state, rival) == isInZone)
            .Min(rival => ToMajority(placement, rival, unknown: null));
        return Compare(ToMajority(placement, node, unknown: TimeSpan.Zero), best);
    }

    private bool IsInZone(MetaState state, NodeName node) =>
        zone.Length > 0 && state.Nodes.GetValueOrDefault(node)?.Zone == zone;

    /// <summary>The round trip to the farthest replica of the nearest majority, which is what a commit takes.</summary>
    /// <param name="unknown">Stands for an unknown distance; null leaves that replica out.</param>
    /// <returns>Null if too few distances are known.</returns>
    private TimeSpan? ToMajority(Placement placement, NodeName node, TimeSpan? unknown) => placement.Staying
        .Select(replica => replica.Node == node ? TimeSpan.Zero : distances.Between(node, replica.Node) ?? unknown)
        .Where(time => time is not null)
        .Order()
        .ElementAtOrDefault(placement.Staying.Count() / 2);
}
