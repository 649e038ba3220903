using ShardedKv.Core.Configurations;
using ShardedKv.Core.Operations;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Recoveries;

/// <summary>The result of inspecting one round of surveys.</summary>
/// <param name="Answer">The plan, or the reason why there is none.</param>
/// <param name="IsFinal">False if a later round may have a different result, for example because a node has only just
/// gone silent.</param>
/// <param name="Survivors">The survivors on which the plan is based, or null if there is no plan.</param>
internal sealed record Inspection(RecoveryAnswer Answer, bool IsFinal, Survivors? Survivors = null);

/// <summary>Decides from the nodes' surveys whether a cluster needs a recovery, and which data a recovery may lose. It
/// changes nothing.</summary>
internal static class RecoveryPlanner
{
    /// <summary>A node counts as lost only when no survivor has heard it for this long.</summary>
    public static readonly TimeSpan SilenceMin = TimeSpan.FromSeconds(5);

    /// <param name="self">The node that runs the inspection. Only nodes of its cluster count as survivors.</param>
    /// <param name="surveys">The surveys of all nodes that have answered, including <paramref name="self"/>.</param>
    public static Inspection Inspect(NodeName self, IReadOnlyCollection<NodeSurvey> surveys)
    {
        if (surveys.FirstOrDefault(survey => survey.Node.Name == self) is not { } own)
        {
            return Refuse($"{self} has stopped, or has not started yet", isFinal: false);
        }

        if (own.Cluster is not { } cluster || Survivors.Of(cluster, surveys) is not { } survivors
            || !survivors.Names.Contains(self))
        {
            return Refuse($"{self} holds no data of a running cluster; ask a surviving node", isFinal: true);
        }

        var groups = survivors.DataGroups.Values.Prepend(survivors.MetaGroup).ToList();
        if (groups.All(group => group.HasMajority && !group.Source!.State!.Mark.IsHalted))
        {
            // Until a group has a leader, its log may hold the halt of an interrupted recovery that is not applied yet.
            return Refuse(
                "every group has a majority of its replicas, so no recovery is needed",
                isFinal: survivors.DataGroups.Values.All(group => group.Leader is not null));
        }

        if (Uncertainty(survivors, groups, surveys) is { } reason)
        {
            return Refuse(reason, isFinal: false);
        }

        return survivors.DataGroups.Values.All(group => group.Source is null)
            ? Refuse("no surviving node has a replica of a data group; restore a backup into a new cluster", true)
            : new Inspection(new RecoveryAnswer.Planned(PlanOf(survivors)), IsFinal: true, survivors);
    }

    /// <returns>A message that says how <paramref name="plan"/> has other survivors or loses more than the plan that
    /// the operator confirmed. Null if the confirmation covers it.</returns>
    public static string? Excess(RecoveryPlan plan, RecoveryPlan confirmed)
    {
        var (atRisk, empty) =
            (plan.ShardsAtRisk.Except(confirmed.ShardsAtRisk), plan.EmptyShards.Except(confirmed.EmptyShards));
        var incomplete = plan.IncompleteShards.Except(confirmed.IncompleteShards).Except(confirmed.EmptyShards);
        return plan.Cluster != confirmed.Cluster ? "the plan is for another cluster"
            : !plan.Survivors.SequenceEqual(confirmed.Survivors)
                ? $"the survivors are now {string.Join(", ", plan.Survivors)}"
            : empty.Any() ? $"no complete copy of {string.Join(", ", empty)} survives, which the plan did not say"
            : incomplete.Any() ? $"only a part of {string.Join(", ", incomplete)} survives, which the plan did not say"
            : atRisk.Any() ? $"{string.Join(", ", atRisk)} may lose writes, which the plan did not say"
            : null;
    }

    private static Inspection Refuse(string reason, bool isFinal) => new(new RecoveryAnswer.Refused(reason), isFinal);

    /// <summary>Returns the reason why the surveys are not yet a safe basis for a plan, or null if they are.</summary>
    private static string? Uncertainty(
        Survivors survivors, List<SurvivingGroup> groups, IReadOnlyCollection<NodeSurvey> surveys)
    {
        var unanswered = survivors.Nodes.SelectMany(node => node.Heard)
            .Except(surveys.Select(survey => survey.Node.Name)).ToList();
        if (unanswered.Count > 0)
        {
            return $"{string.Join(", ", unanswered)} did not answer, but may be running: a node counts as lost only "
                + $"when no other has heard it for {SilenceMin.TotalSeconds} s. A running node needs this version";
        }

        var down = groups.Where(group => !group.HasMajority).SelectMany(group => group.Hosted)
            .FirstOrDefault(replica => replica is { State: null, IsWithdrawn: false });
        if (down is not null)
        {
            return $"the replica of {down.Group} on {down.Node} is not running, and may have writes that no other has. "
                + "The node's log says why. Repair it, or stop that node to give it up";
        }

        return survivors.DataGroups.Values.FirstOrDefault(group => group is { HasMajority: true, Leader: null })
            is { } electing
            ? $"{electing.Id} has a majority, but no leader yet"
            : null;
    }

    /// <remarks>A replica without a majority has not applied the end of its log, and after a restart it may lack much
    /// more. The shards that the configuration assigns to its group therefore count as at risk too. The recovery checks
    /// the plan again once everything is applied.</remarks>
    private static RecoveryPlan PlanOf(Survivors survivors)
    {
        var owners = survivors.Meta.LastConfiguration().Shards.ToDictionary(
            assigned => assigned.Shard, assigned => survivors.DataGroups.GetValueOrDefault(assigned.Group));
        var fates = ShardFates.Of(survivors);
        var rebuilt = survivors.DataGroups.Values.Where(group => !group.IsIntact)
            .Select(group => new RebuiltGroup(group.Id, group.Source?.Node));
        return new RecoveryPlan(
            survivors.Meta.Cluster,
            survivors.Names,
            [.. survivors.Lost.Select(node => node.Name)],
            [new RebuiltGroup(MetaState.MetaGroup, survivors.Voters[0]), .. rebuilt],
            [.. fates.Where(fate => fate.IsAtRisk || IsUnapplied(fate)).Select(fate => fate.Shard)],
            [.. fates.Where(fate => fate.Group is null && !MayAppear(fate)).Select(fate => fate.Shard)])
        {
            RaisesLevelTo = RecoveredMeta.RaisedLevel(survivors.Meta),
            IncompleteShards = [.. fates.Where(fate => fate.IsIncomplete).Select(fate => fate.Shard)],
            ReadOnlyNodes = [.. survivors.Nodes.Where(node => node.Node.IsReadOnly).Select(one => Lag(one, survivors))],
        };

        bool IsUnapplied(ShardFate fate) => owners[fate.Shard] is { HasMajority: false, Source: not null };

        // The groups of a read-only node lag independently, so it may well lack a shard that its configuration names.
        bool MayAppear(ShardFate fate) => IsUnapplied(fate)
            && !(owners[fate.Shard]!.Source is { State.IsApplied: true } source && survivors.IsReadOnly(source.Node));
    }

    private static ReadOnlySurvivor Lag(NodeSurvey node, Survivors survivors)
    {
        var heardAt = survivors.Lost.Where(lost => !lost.IsReadOnly)
            .Select(lost => node.Contacts?.GetValueOrDefault(lost.Name.Value) ?? 0).Append(0).Max();
        return new ReadOnlySurvivor
        {
            Node = node.Node.Name,
            BecomesVoter = survivors.Promoted.Contains(node.Node.Name),
            LastContact = heardAt > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(heardAt) : null,
            LastCaughtUp = node.CaughtUpAt > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(node.CaughtUpAt) : null,
            MissingEntries = survivors.DataGroups.Values.Sum(MissingIn),
        };

        long MissingIn(SurvivingGroup group)
        {
            var committed = group.Hosted.Select(replica => replica.State?.KnownCommit.Value ?? 0).Append(0).Max();
            var own = group.Hosted.FirstOrDefault(replica => replica.Node == node.Node.Name)?.State;
            return Math.Max(0, committed - (own?.LastLog.Index.Value ?? 0));
        }
    }
}
