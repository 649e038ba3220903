using ShardedKv.Core.Requests;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Deployments;

/// <summary>Delays the stop of a lasting node until a standby has taken over the groups in which it has the only vote.
/// The controller does that (<see cref="Switchovers"/>) as soon as it hears of the stop.</summary>
internal static class OnlyVote
{
    /// <param name="held">The groups in which the stopping node has a voter, which may be leaving.</param>
    /// <param name="mayWait">False if the time has run out, or if the meta group can decide nothing.</param>
    /// <returns>Null if the node has no such vote, or if no node that keeps running could take it.</returns>
    public static ShutdownDecision? Decide(MetaState meta, List<Placement> held, ClusterView view, bool mayWait)
    {
        var running = view.Reachable.Except(view.Stopping).Except(meta.Draining()).ToHashSet();
        var heir = held.Where(placement => placement.Staying.Count() == 1)
            .SelectMany(placement => placement.Replicas.Concat(placement.Standbys))
            .FirstOrDefault(replica => Redundancy.IsOn(running, meta, replica));

        // A group with two voters stops with this node in any case.
        return heir is null || held.Exists(placement => placement.Staying.Count() == 2) ? null : new ShutdownDecision(
            mayWait && meta.FeatureLevel >= FeatureLevels.Switchovers,
            $"This node stops with the cluster's only vote, so {heir.Node} cannot serve until it is back. "
            + "Keep its data. To remove it for good, start it again and drain it.");
    }
}
