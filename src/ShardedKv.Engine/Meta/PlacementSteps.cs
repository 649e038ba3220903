using System.Collections.Immutable;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Meta;

/// <summary>Applies the commands that change a group's placement, for <see cref="MetaRules"/>.</summary>
internal static class PlacementSteps
{
    /// <summary>The most replicas in a placement, including leaving ones. Those pile up only while a group has no
    /// leader to remove them.</summary>
    internal const int PlacedReplicasMax = 2 * MetaRules.ReplicasMax;

    public static (MetaState Next, MetaReply Reply) Place(MetaState state, PlaceReplica command)
    {
        if (CheckPreconditions(state, command.Epoch, command.Group, command.Version) is { } answer)
        {
            return (state, answer);
        }

        var placement = state.Placements[command.Group];
        if (Refusal(state, placement, command) is { } fault)
        {
            return (state, new MetaRefused(fault));
        }

        var node = state.Nodes[command.Node];
        if (placement.StandbyOn(node) is { } standby)
        {
            var both = placement.Standbys.Where(one => one == standby || one.Replica == command.AlsoPromoted).ToList();
            var voters = both.Aggregate(
                placement.Replicas, (placed, one) => With(placed, one with { IsStandby = false }, command.Instead));
            var promoted = placement.Next(voters) with { ReadOnly = placement.ReadOnly.RemoveRange(both) };
            return (With(state, promoted), new PlacementChanged(promoted));
        }

        var added = new ReplicaPlacement(new ReplicaId(state.NextReplica), node.Name, node.Incarnation);
        var changed = command.IsStandby
            ? placement.Next(placement.Replicas) with
            {
                ReadOnly = placement.ReadOnly.Add(added with { IsStandby = true }),
            }
            : placement.Next(With(placement.Replicas, added, command.Instead));
        return (With(state, changed) with { NextReplica = state.NextReplica + 1 }, new PlacementChanged(changed));
    }

    public static (MetaState Next, MetaReply Reply) Remove(MetaState state, RemoveReplica command)
    {
        if (CheckPreconditions(state, command.Epoch, command.Group, command.Version) is { } answer)
        {
            return (state, answer);
        }

        var placement = state.Placements[command.Group];
        if (placement.Find(command.Replica) is not { IsLeaving: true } leaving)
        {
            return (state, new MetaRefused($"{command.Replica} is not leaving {command.Group}"));
        }

        var changed = placement.Next(placement.Replicas.Remove(leaving));
        if (command.BecomesStandby)
        {
            var learners = placement.ReadOnly.Add(leaving with { IsLeaving = false, IsStandby = true });
            changed = changed with { ReadOnly = [.. learners.OrderBy(learner => learner.Replica)] };
        }

        return (With(state, changed), new PlacementChanged(changed));
    }

    public static (MetaState Next, MetaReply Reply) Drop(MetaState state, DropReplica command)
    {
        if (CheckPreconditions(state, command.Epoch, command.Group, command.Version) is { } answer)
        {
            return (state, answer);
        }

        var placement = state.Placements[command.Group];
        var isPossible = placement.Find(command.Replica) is { IsLeaving: false } && (command.Kept is { } kept
            ? placement.Find(kept) is { IsLeaving: true } && command.AlsoDropped is null
            : command.AlsoDropped is { } second ? MayDropTwo(state, placement, command.Replica, second)
            : placement.Staying.Count() > DrainRules.ReplicasNeeded(state, placement)
                || ScaleIn.MayShrink(state, placement));
        if (!isPossible)
        {
            return (state, new MetaRefused($"{command.Group} cannot go on without {command.Replica}"));
        }

        var changed = placement.Next(
        [
            .. placement.Replicas.Select(replica =>
                replica.Replica == command.Replica || replica.Replica == command.Kept
                || replica.Replica == command.AlsoDropped
                    ? replica with { IsLeaving = !replica.IsLeaving }
                    : replica),
        ]);
        return (With(state, changed), new PlacementChanged(changed));
    }

    /// <summary>Two of three replicas may leave together if the first is being drained.</summary>
    private static bool MayDropTwo(MetaState state, Placement placement, ReplicaId first, ReplicaId second) =>
        placement.Staying.Count() == GroupSizes.TolerantMin && first != second
        && placement.Find(second) is { IsLeaving: false } && state.Draining().Contains(placement.Find(first)!.Node);

    /// <summary>Returns the reply if the level, group, epoch or version rules the command out, and otherwise
    /// null.</summary>
    private static MetaReply? CheckPreconditions(MetaState state, long epoch, GroupId group, long version)
    {
        if (state.FeatureLevel < FeatureLevels.Members)
        {
            return new MetaRefused(
                $"the cluster is at feature level {state.FeatureLevel}, and replicas are replaced from level {FeatureLevels.Members} on");
        }

        if (!state.Placements.TryGetValue(group, out var placement))
        {
            return new MetaRefused($"there is no group {group}");
        }

        return epoch != state.Epoch || version != placement.Version ? MetaRules.ConflictAt(state) : null;
    }

    private static string? Refusal(MetaState state, Placement placement, PlaceReplica command)
    {
        if (!state.Nodes.TryGetValue(command.Node, out var node))
        {
            return $"{command.Node} is not registered";
        }

        if (node.IsReadOnly)
        {
            return $"{command.Node} is a read-only node";
        }

        if (state.Draining().Contains(command.Node))
        {
            return $"{command.Node} is being drained";
        }

        if (placement.Replicas.FirstOrDefault(
            replica => replica.Node == node.Name && replica.Incarnation == node.Incarnation) is { } there)
        {
            return $"{command.Node} has {there.Replica} of {command.Group}";
        }

        if (command.IsStandby && (state.FeatureLevel < FeatureLevels.SmallClusters || command.Instead is not null
            || placement.Staying.Count() > 1 || placement.StandbyOn(node) is not null
            || placement.Standbys.Count() >= MetaRules.ReplicasMax))
        {
            return $"{command.Group} cannot have a standby on {command.Node}";
        }

        if (command.AlsoPromoted is { } second && (command.Instead is not null || placement.StandbyOn(node) is null
            || !placement.Standbys.Any(standby => standby.Replica == second)))
        {
            return $"{command.Group} cannot promote {second} together with a standby on {command.Node}";
        }

        if (command.Instead is { } instead && placement.Find(instead) is not { IsLeaving: false })
        {
            return $"{instead} is not there to leave {command.Group}";
        }

        if (command.Instead is null && placement.Staying.Count() >= MetaRules.ReplicasMax)
        {
            return $"a group has {MetaRules.ReplicasMax} replicas at most";
        }

        return placement.Replicas.Length >= PlacedReplicasMax
            ? $"{command.Group} has {PlacedReplicasMax} replicas with those that are leaving, which is the most"
            : null;
    }

    /// <summary>Adds a replica. A replacement is inserted right after the replica that leaves, so that it inherits the
    /// role of preferred leader.</summary>
    private static ImmutableArray<ReplicaPlacement> With(
        ImmutableArray<ReplicaPlacement> replicas, ReplicaPlacement added, ReplicaId? instead)
    {
        if (instead is not { } leaving)
        {
            return replicas.Add(added);
        }

        var at = 0;
        while (replicas[at].Replica != leaving)
        {
            at++;
        }

        return replicas.SetItem(at, replicas[at] with { IsLeaving = true }).Insert(at + 1, added);
    }

    private static MetaState With(MetaState state, Placement placement) =>
        state with { Placements = state.Placements.SetItem(placement.Group, placement) };
}
