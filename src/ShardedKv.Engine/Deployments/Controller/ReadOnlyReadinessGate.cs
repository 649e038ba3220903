using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Deployments;

/// <summary>
/// Decides when a starting read-only node is first ready, which is when its replicas have caught up. Unlike a voting
/// node, it never replaces another node.
/// </summary>
/// <remarks>A node that has been ready before does not wait for groups that it cannot reach, because it is meant to
/// serve from its own disk while it is cut off.</remarks>
/// <param name="isNew">True if the node has never been ready with this data directory.</param>
internal sealed class ReadOnlyReadinessGate(NodeRecord self, bool isNew, Queue<ClusterEffect> effects)
{
    /// <summary>
    /// For this long after the start, an unreachable node may still be connecting, so all groups are awaited.
    /// </summary>
    private const int ConnectingMilliseconds = 3_000;

    private const int CheckMilliseconds = 250;
    private const string Admission = "the cluster to admit this node";

    private MonotonicTime? startedAt;
    private MonotonicTime? checkedAt;

    /// <summary>Null once the node waits for nothing.</summary>
    public string? WaitingFor { get; private set; } = Admission;

    /// <summary>Checks whether the node has become ready, and updates <see cref="WaitingFor"/>.</summary>
    /// <param name="own">Builds this node's own report.</param>
    public void Check(MetaState? meta, ClusterView view, Func<NodeFacts> own)
    {
        startedAt ??= view.Now;
        if (WaitingFor is null || meta is not { Configurations.IsEmpty: false }
            || view.Now.Milliseconds - checkedAt?.Milliseconds < CheckMilliseconds)
        {
            return;
        }

        checkedAt = view.Now;
        if (Registration.ReadOnlyRefusal(meta, self) is { } refusal)
        {
            Refuse(refusal);
        }
        else if (!meta.Placements[MetaState.MetaGroup].ReadOnly.Any(IsOwn) && !Registration.IsPromoted(meta, self))
        {
            WaitingFor = Admission;
        }
        else if (Behind(meta, view, own()) is [_, ..] behind)
        {
            WaitingFor = $"this read-only node's copies of {Redundancy.Named(behind)} to catch up";
        }
        else
        {
            WaitingFor = null;
            effects.Enqueue(new ClusterEffect.Arrived());
        }
    }

    private static bool IsReached(Placement placement, ClusterView view) =>
        2 * placement.Staying.Count(replica => view.Reachable.Contains(replica.Node)) > placement.Staying.Count();

    private List<GroupId> Behind(MetaState meta, ClusterView view, NodeFacts own)
    {
        var waitsForAll = isNew || view.Now.Milliseconds - startedAt?.Milliseconds < ConnectingMilliseconds;
        var copies = own.Replicas.ToDictionary(copy => copy.Replica);
        return [.. meta.Placements.Values.Where(IsAwaited).Select(placement => placement.Group)];

        bool IsAwaited(Placement placement) => placement.ReadOnly.Where(IsOwn).Any(placed =>
            !copies.TryGetValue(placed.Replica, out var copy)
            || (copy.IsBehind && (waitsForAll || IsReached(placement, view))));
    }

    private bool IsOwn(ReplicaPlacement replica) =>
        replica.Node == self.Name && replica.Incarnation == self.Incarnation;

    private void Refuse(string reason)
    {
        var waitingFor = $"an operator: {reason}";
        if (WaitingFor != waitingFor)
        {
            WaitingFor = waitingFor;
            effects.Enqueue(new ClusterEffect.Warn($"sharded-kv.node.read-only cannot take effect: {reason}"));
        }
    }
}
