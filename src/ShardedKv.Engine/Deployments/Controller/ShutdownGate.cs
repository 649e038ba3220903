using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Engine.Controller;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Deployments;

/// <summary>Decides how long a stopping node delays its shutdown so that its replicas can be replaced.</summary>
/// <remarks>
/// <para>A temporary node drains itself. Any other node waits only while its stop would cost a group its majority and a
/// replacement is under way. Neither waits for something that cannot happen, so a whole cluster stops without delay.
/// The wait ends after <see cref="HostTraits.HandOverMax"/> at the latest. If a temporary node's stop then costs a
/// group its majority, it also waits for the <see cref="LastPointGate"/>.</para>
/// <para><see cref="ClusterNode{TAsker}"/> calls <see cref="Check"/> on each of its steps, and the stopping node polls
/// <see cref="Decide"/>.</para>
/// </remarks>
internal sealed class ShutdownGate(NodeRecord self, HostTraits host, Retirements retirements, LastPointGate lastPoint)
{
    /// <summary>A link that breaks during a hand-over has this long to come back. Giving up at once would cost the
    /// replicas of a temporary node.</summary>
    private const long RelinkMilliseconds = 2_000;

    /// <summary>A node that is gone this soon has stopped together with this one, and its farewell was lost.</summary>
    private const long TogetherMilliseconds = 100;

    /// <summary>When each node that could take a replica was last seen running during this node's hand-over, unless it
    /// has begun to stop.</summary>
    private readonly Dictionary<NodeName, MonotonicTime> runningAt = [];

    private MonotonicTime? since;

    /// <summary>Starts the timeout once the node is stopping, proposes the drain of a temporary node, and advances the
    /// last restore point.</summary>
    /// <param name="mayBeStale">As for <see cref="Decide"/>.</param>
    public void Check(MetaState? meta, ClusterView view, bool mayBeStale)
    {
        if (view.Stopping.Contains(self.Name))
        {
            since ??= view.Now;
            if (host.IsTemporary && meta is not null && IsRegistered(meta))
            {
                retirements.Propose([self.Name], Retirement.HandsOver, meta, view);
                view.Reachable.Where(meta.VotingNodes.ContainsKey).ToList().ForEach(node => runningAt[node] = view.Now);
                view.Stopping.ToList().ForEach(node => runningAt.Remove(node));
            }
        }

        lastPoint.Check(meta, view, StopFacts(meta, view, mayBeStale));
    }

    /// <summary>Decides whether the node must keep running, and what to log if it stops now.</summary>
    /// <param name="mayBeStale">True if a temporary node has restarted, and its state may not list all replicas that it
    /// holds.</param>
    public ShutdownDecision Decide(MetaState? meta, ClusterView view, bool mayBeStale) =>
        lastPoint.Decide(DecideHandOver(meta, view, mayBeStale), view, StopFacts(meta, view, mayBeStale));

    /// <returns>Null unless this node is temporary and stopping, in a cluster that can be backed up.</returns>
    private LastPointGate.StopFacts? StopFacts(MetaState? meta, ClusterView view, bool mayBeStale)
    {
        if (since is not { } began || !host.IsTemporary
            || meta is not { Configurations.IsEmpty: false, Origin.IsRestoring: false })
        {
            return null;
        }

        var (around, groups) = (new Surroundings(meta, self.Name, view), meta.Placements.Values);
        var leavesReplicas = DecideHandOver(meta, view, mayBeStale) is { MustWait: false, Problem: not null };
        var costsMajority = leavesReplicas && !groups.All(around.SurelyKeepsMajority);
        return new(began, costsMajority, groups.All(around.MayReachMajority));
    }

    private ShutdownDecision DecideHandOver(MetaState? meta, ClusterView view, bool mayBeStale)
    {
        var hasTime = !(view.Now.Milliseconds - since?.Milliseconds >= host.HandOverMax.TotalMilliseconds);
        var verdict = DecideByState(meta, view, hasTime);
        return !mayBeStale || verdict.Problem is not null ? verdict : new ShutdownDecision(
            hasTime && view.Reachable.Except(view.Stopping).Any(),
            "This temporary node stops before it has learned which replicas it has to hand over. "
            + "It keeps its data, which their groups need if their other nodes are down too.");
    }

    private ShutdownDecision DecideByState(MetaState? meta, ClusterView view, bool hasTime)
    {
        if (meta is not { Configurations.IsEmpty: false } || !IsRegistered(meta))
        {
            return new ShutdownDecision(MustWait: false);
        }

        var around = new Surroundings(meta, self.Name, view);
        var held = meta.Placements.Values.Where(placement => placement.Replicas.Any(IsOwn)).ToList();
        if (!host.IsTemporary)
        {
            var needed = held.FindAll(group => around.IsBeingRepaired(group) && !around.KeepsMajority(group));
            var onlyVote = OnlyVote.Decide(meta, held, view, mayWait: hasTime && around.CanDecide);
            return onlyVote ?? (needed.Count == 0 ? new(MustWait: false) : new ShutdownDecision(
                hasTime,
                $"This node stops before its successor has caught up, which may stop {Named(needed)}. "
                + "In that case, start it again."));
        }

        // Waiting is pointless if the meta group refuses the drain.
        var isDrained = meta.Draining().Contains(self.Name);
        var isPossible = isDrained || Retirements.DrainOf(self.Name, Retirement.HandsOver, meta) is not null;
        if (held.Count == 0)
        {
            // Until the drain has begun, a standby may be promoted at any moment.
            var mayVote = !isDrained && meta.Placements.Values.Any(placement => placement.Standbys.Any(IsOwn));
            return new ShutdownDecision(
                hasTime && !isDrained && isPossible && around.CanDecide,
                mayVote ? "This temporary node stops without having left its cluster, so it keeps its data." : null);
        }

        // Another node that stops may be about to give up its votes too, which lets this one's go.
        var isOpen = around.CanDecide
            && view.Stopping.Except([self.Name, .. meta.Draining()]).Any(meta.VotingNodes.ContainsKey);
        var mayRelink = runningAt.Any(node => !view.Reachable.Contains(node.Key)
            && node.Value.Milliseconds - since?.Milliseconds >= TogetherMilliseconds
            && view.Now.Milliseconds - node.Value.Milliseconds < RelinkMilliseconds);
        var isMoving = isPossible
            && (isOpen || mayRelink || held.Any(group => around.CanMove(group, leaves: self.Name)));
        var cause = isMoving
            ? $"sharded-kv.node.hand-over-max ({host.HandOverMax.TotalSeconds:0.#} s) was too short, "
                + "or a node that is to take them lacks disk space"
            : "no running node can take them, or too many other nodes are unreachable";
        return new ShutdownDecision(
            hasTime && isMoving,
            $"This temporary node stops without having handed over its replicas of {Named(held)}: {cause}. "
            + "It keeps its data, which these groups need if their other nodes are down too.");
    }

    private static string Named(List<Placement> placements) =>
        Redundancy.Named([.. placements.Select(placement => placement.Group)]);

    private bool IsOwn(ReplicaPlacement replica) =>
        replica.Node == self.Name && replica.Incarnation == self.Incarnation;

    private bool IsRegistered(MetaState meta) =>
        meta.Nodes.GetValueOrDefault(self.Name)?.Incarnation == self.Incarnation;

    /// <summary>The other nodes as the stopping one sees them.</summary>
    private sealed class Surroundings
    {
        private readonly MetaState meta;
        private readonly HashSet<NodeName> draining;
        private readonly HashSet<NodeName> reached;
        private readonly HashSet<NodeName> running;

        /// <summary>The nodes that can take a replica.</summary>
        private readonly HashSet<NodeName> open;

        public Surroundings(MetaState meta, NodeName self, ClusterView view)
        {
            this.meta = meta;
            draining = [.. meta.Draining()];
            reached = [.. view.Reachable, self];
            running = [.. view.Reachable.Except(view.Stopping)];
            open = [.. running.Intersect(meta.VotingNodes.Keys).Except(draining)];
        }

        /// <summary>True if the meta group has a reachable majority, and some node can take a replica.</summary>
        public bool CanDecide => open.Count > 0 && HasMajority(meta.Placements[MetaState.MetaGroup], reached);

        /// <summary>Returns whether the group would have a majority without the nodes that are stopping.</summary>
        public bool KeepsMajority(Placement placement) => HasMajority(placement, running);

        /// <summary>The same, whether or not the group has finished a change of its members.</summary>
        public bool SurelyKeepsMajority(Placement placement) =>
            KeepsMajority(placement) && AreMostOn([.. placement.Staying], running);

        /// <summary>Returns whether this node reaches a majority of the group's old members or of its new ones.
        /// </summary>
        public bool MayReachMajority(Placement placement) =>
            HasMajority(placement, reached) || AreMostOn([.. placement.Staying], reached);

        public bool IsBeingRepaired(Placement placement) =>
            placement.Replicas.Any(replica => replica.IsLeaving || draining.Contains(replica.Node))
            && CanMove(placement);

        /// <summary>
        /// Returns whether the group can complete a membership change, by replacing a replica or by shrinking.
        /// </summary>
        /// <param name="leaves">A node that gives up its votes, even if the meta group does not know that yet.</param>
        public bool CanMove(Placement placement, NodeName? leaves = null)
        {
            var staying = placement.Staying.ToList();
            var isChanging = staying.Count < placement.Replicas.Length
                && Redundancy.IsOn(open, meta, staying.MaxBy(replica => replica.Replica)!);

            // Nodes that stop together with a temporary one are about to ask for their hand-overs too.
            var shrinks = ScaleIn.Next(
                meta, placement, one => Redundancy.IsOn(reached, meta, one),
                node => leaves is null && !running.Contains(node), leaves);
            return CanDecide && HasMajority(placement, reached)
                && (isChanging || shrinks is not null || staying.Count > DrainRules.ReplicasNeeded(meta, placement)
                    || open.Count > placement.Replicas.Count(replica => Redundancy.IsOn(open, meta, replica)));
        }

        /// <summary>A successor does not count before its predecessor is gone, because it may not vote yet.</summary>
        private bool HasMajority(Placement placement, HashSet<NodeName> nodes) => AreMostOn(
            [.. placement.Replicas.OrderBy(replica => replica.Replica).Take(placement.Staying.Count())], nodes);

        private bool AreMostOn(List<ReplicaPlacement> voters, HashSet<NodeName> nodes) =>
            voters.Count(replica => Redundancy.IsOn(nodes, meta, replica)) > voters.Count / 2;
    }
}
