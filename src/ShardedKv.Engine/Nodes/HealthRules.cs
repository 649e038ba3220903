using ShardedKv.Actors.Status;
using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Deployments;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Routing;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Nodes;

/// <summary>Computes a node's answer to a health check.</summary>
internal static class HealthRules
{
    /// <summary>Judges a node by its membership and its own replicas.</summary>
    /// <param name="isMember">True if the cluster has admitted the node with its current data directory.</param>
    /// <param name="waitingFor">What the node waits for while it is not a member, or knows no configuration.</param>
    /// <param name="leaderless">The groups that have a voter on this node and no known leader.</param>
    /// <param name="behind">The groups whose voter on this node has not caught up since it started.</param>
    /// <param name="obstacle">The reason why the node takes no part in the cluster, or null if there is none.</param>
    public static NodeHealth Of(
        MetaState? meta, bool isMember, string waitingFor, IReadOnlyList<GroupId> leaderless,
        IReadOnlyList<GroupId> behind, string? obstacle = null)
    {
        if (obstacle is not null)
        {
            return new NodeHealth.NotServing(obstacle);
        }

        if (!isMember || meta is null || meta.Configurations.IsEmpty)
        {
            return new NodeHealth.NotServing($"waiting for {waitingFor}");
        }

        if (meta.Origin.Obstacle is { } restore)
        {
            return new NodeHealth.NotServing(leaderless.Count > 0
                ? $"{restore}; this node knows no leader for {string.Join(", ", leaderless)}"
                : restore);
        }

        return leaderless.Count > 0
            ? new NodeHealth.NotServing($"this node knows no leader for {string.Join(", ", leaderless)}")
            : behind.Count > 0
            ? new NodeHealth.NotServing($"this node's replicas of {string.Join(", ", behind)} are catching up")
            : new NodeHealth.Serving();
    }

    /// <summary>
    /// Judges a node whose own replicas know no leader, usually because it has no replicas. It serves if the other
    /// nodes report a reachable leader of any data group.
    /// </summary>
    public static NodeHealth Of(ClusterStatus status)
    {
        var there = status.Nodes.Where(node => node.Reachable).Select(node => node.Name).ToHashSet();
        return status.Groups.Any(group =>
            group.Group != MetaState.MetaGroup.Value && group.LeaderNode is { } leader && there.Contains(leader))
            ? new NodeHealth.Serving()
            : new NodeHealth.NotServing("no group has a leader that this node can reach");
    }

    /// <summary>Whether a voting node has to ask the others before it answers. That is so if its replicas know no
    /// leader, and if it warns while replicas are being replaced: only the leaders know which of those vote.</summary>
    public static bool NeedsReports<TActor>(
        NodeHealth.Serving serving, MetaState meta, NodeName self, LocalReplicas<TActor> replicas)
        where TActor : class => !meta.IsReadOnly(self) && (!replicas.KnowsLeader || (serving.Warning is not null
            && meta.Placements.Values.Any(placement => placement.Replicas.Any(replica => replica.IsLeaving))));

    /// <summary>
    /// Corrects a node's own answer with the status that it has collected because <see cref="NeedsReports"/> was true.
    /// </summary>
    public static NodeHealth WithReports(NodeHealth.Serving serving, ClusterStatus status, bool knowsLeader)
    {
        // A status says nothing about redundancy while a group has no leader. It also rests on this node's state, which
        // may be out of date unless one of its replicas has a leader.
        var warning = status.Groups.All(group => group.LeaderNode is not null)
            ? status.RedundancyWarning ?? (knowsLeader ? null : serving.Warning)
            : serving.Warning;
        return (knowsLeader ? serving : Of(status)).ForRollouts(null, warning);
    }

    /// <summary>A read-only node stays ready without the leaders, as long as it can answer eventual reads, either from
    /// its own copies or by passing them on.</summary>
    /// <param name="reaches">Whether the link to a node is up.</param>
    public static NodeHealth OfReadOnly<TActor>(
        NodeHealth.Serving serving, MetaState meta, LocalReplicas<TActor> replicas, Func<NodeName, bool> reaches)
        where TActor : class
    {
        var owners = meta.LastConfiguration().Shards.Select(shard => shard.Group).ToHashSet();
        List<GroupId> cutOff = [], passedOn = [], unserved = [];
        foreach (var (group, placement) in meta.Placements)
        {
            var replica = replicas.Find(group);
            var reachesVoter = placement.Replicas.Any(voter => reaches(voter.Node));
            var hasCopy = replica?.CurrentReport is { ReadOnlyProgress: not { IsJoining: true } };
            if (!hasCopy && owners.Contains(group))
            {
                (reachesVoter ? passedOn : unserved).Add(group);
            }

            // A replica that is down or new knows no leader even if the network works.
            if (hasCopy ? replica!.Leader is not { } leader || !reaches(leader) : !reachesVoter)
            {
                cutOff.Add(group);
            }
        }

        if (unserved.Count > 0)
        {
            return new NodeHealth.NotServing($"{Unusable(unserved)}, and it reaches no voter of those groups");
        }

        var passing = passedOn.Count == 0 ? null : $"{Unusable(passedOn)}, so it passes their reads on to the voters";
        return cutOff.Count == 0 ? serving with { Warning = passing ?? serving.Warning } : serving with
        {
            IsCutOff = true,
            Warning = $"this read-only node reaches no leader of {Redundancy.Named(cutOff)}, so its copies may be out "
                + $"of date; {passing ?? "it still serves eventual reads"}",
        };

        static string Unusable(List<GroupId> groups) =>
            $"this read-only node's replicas of {Redundancy.Named(groups)} are down or still joining";
    }

    /// <summary>Adds what a rollout needs to know before it stops the next node.</summary>
    /// <param name="waitingFor">What the node's first readiness waits for, or null. It makes the node not
    /// serving.</param>
    /// <param name="fragility">The warning that the loss of one more node would stop some groups, or null.</param>
    public static NodeHealth ForRollouts(this NodeHealth health, string? waitingFor, string? fragility) =>
        health is not NodeHealth.Serving serving ? health
        : waitingFor is not null ? new NodeHealth.NotServing($"waiting for {waitingFor}")
        : serving with { Warning = fragility };

    /// <summary>
    /// Applies the application fence to a node's health. The node is not serving while the fence refuses requests or
    /// waits for a membership lease. A fault that refuses nothing, such as a quarantine, is added to an existing reason
    /// as its likely cause.
    /// </summary>
    public static NodeHealth WithFence(this NodeHealth health, ApplicationFence fence) =>
        fence.RefusalReason is { } refusal ? new NodeHealth.NotServing(refusal)
        : health is NodeHealth.NotServing missing && fence.FaultReason is { } fault
            ? new NodeHealth.NotServing($"{missing.Reason}; {fault}")
        : health is NodeHealth.Serving && fence.AwaitsLease ? new NodeHealth.NotServing(
            "waiting for a membership lease from the meta group (g0), which needs a majority of its nodes")
        : health;
}
