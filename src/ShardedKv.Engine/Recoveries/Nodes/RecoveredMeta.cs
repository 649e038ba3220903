using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>Builds the meta group's state for a recovered cluster, from groups that are all halted.</summary>
internal static class RecoveredMeta
{
    /// <summary>The revisions of shards at risk continue this far above every surviving revision, so that no revision
    /// or fencing token is issued twice. It is a tenth of a restore's gap, so that a later restore still starts above
    /// it.</summary>
    public const long RevisionGap = 100_000_000_000;

    public static MetaState Of(Survivors survivors, ImmutableArray<ShardFate> fates, long recovery)
    {
        var old = WithoutOperations(survivors.Meta);
        var groups = KeptGroups(survivors, old, fates);
        var places = new RecoveredPlacements(survivors);
        var placements = groups.Select(places.Of).Append(places.OfMetaGroup())
            .ToImmutableSortedDictionary(placement => placement.Group, placement => placement);
        var configurations = Configurations(survivors, Assignments(old, groups, fates), old.Epoch + 1);
        var version = old.Version + RecoveryRecord.VersionGap;
        var barred = survivors.Lost.Where(node => node.Incarnation != RecoveryRecord.NoDirectory)
            .Select(node => new DrainedNode(node.Name, node.Incarnation));
        var highestRevision = survivors.Findings.SelectMany(state => state.Copies).Select(copy => copy.Revision)
            .Append(old.Recovery?.RevisionFloor.Value ?? 0).Max();
        var promoted = survivors.Nodes.Select(node => node.Node)
            .Where(node => survivors.Promoted.Contains(node.Name) || old.Recovery?.HasPromoted(node) == true)
            .Select(node => new DrainedNode(node.Name, node.Incarnation));
        return ReadOnlyReplicas.Place(old with
        {
            Version = version,
            Nodes = survivors.Lost.Select(node => node with { Incarnation = RecoveryRecord.NoDirectory })
                .Concat(survivors.Nodes.Select(node => RecordOf(node.Node, survivors)))
                .ToImmutableSortedDictionary(node => node.Name, node => node),
            Configurations = configurations,
            Placements = placements,
            Epoch = old.Epoch + 1,
            EpochHolder = "recovery",
            NextGroup = Math.Max(old.NextGroup, survivors.DataGroups.Keys.Max().Value + 1),
            NextReplica = places.NextReplica,
            FeatureLevel = RaisedLevel(old) ?? old.FeatureLevel,
            Left = old.Left.Clear(),
            Retired = old.Retired.RemoveAll(retired => survivors.Nodes.Any(node => node.Node.Name == retired.Name)),
            Recovery = new RecoveryRecord(
                recovery,
                version,
                configurations[^1].Number,
                new Revision(highestRevision + RevisionGap),
                [.. fates.Where(fate => fate.IsAtRisk).Select(fate => fate.Shard)],
                [.. (old.Recovery?.Barred ?? []).Concat(barred).TakeLast(MetaState.DrainedMax)],
                Sizes(old, groups))
            {
                Promoted = [.. promoted],
                IncompleteShards = [.. fates.Where(fate => fate.IsIncomplete).Select(fate => fate.Shard)],
                Earlier = old.Recovery?.Lineage ?? [],
            },
        });
    }

    /// <returns>The feature level to which a recovery must raise the cluster, which its plan must state. Null if the
    /// cluster already has that level.</returns>
    public static int? RaisedLevel(MetaState state) =>
        state.IsBelowOldestLevel ? FeatureLevels.Oldest : null;

    private static NodeRecord RecordOf(NodeRecord node, Survivors survivors) =>
        survivors.Promoted.Contains(node.Name) ? node with { IsReadOnly = false, IsTemporary = false } : node;

    private static MetaState WithoutOperations(MetaState state) => state.Operations
        .Where(operation => operation.IsPending)
        .Aggregate(state, (before, operation) => OperationLedger.Finish(
            before, operation, new OperationRefused("the cluster was recovered from a lost majority meanwhile")));

    /// <summary>A group that was leaving stays if it has the newest copy of a shard, or if no other group is left.
    /// </summary>
    private static List<SurvivingGroup> KeptGroups(Survivors survivors, MetaState old, ImmutableArray<ShardFate> fates)
    {
        var led = survivors.DataGroups.Values.Where(group => group.Leader is not null).ToList();
        var needed = led.FindAll(group => !old.Left.ContainsKey(group.Id) || fates.Any(fate => fate.Group == group.Id));
        return needed.Count > 0 ? needed : led;
    }

    /// <summary>Builds the new shard map. A shard without any surviving copy goes to the group with the fewest
    /// shards.</summary>
    private static ImmutableArray<ShardAssignment> Assignments(
        MetaState old, List<SurvivingGroup> groups, ImmutableArray<ShardFate> fates)
    {
        var owners = fates.ToDictionary(fate => fate.Shard, fate => fate.Group);
        var counts = groups.ToDictionary(group => group.Id, group => fates.Count(fate => fate.Group == group.Id));
        foreach (var empty in fates.Where(fate => fate.Group is null))
        {
            var emptiest = groups.MinBy(group => counts[group.Id])!.Id;
            owners[empty.Shard] = emptiest;
            counts[emptiest]++;
        }

        return [.. old.LastConfiguration().Shards.Select(shard => shard with { Group = owners[shard.Shard]!.Value })];
    }

    /// <summary>Appends the recovered configuration, with a number above any that a group has applied or prepared for.
    /// Configuration numbers must have no gaps, so the numbers in between get the same shard map.</summary>
    private static ImmutableArray<Configuration> Configurations(
        Survivors survivors, ImmutableArray<ShardAssignment> shards, long epoch)
    {
        var known = survivors.Meta.Configurations;
        var highest = survivors.Findings
            .SelectMany(state => state.Copies.Select(copy => copy.Generation).Append(state.Configuration))
            .Select(number => number.Value)
            .Append(known.Length + 1)
            .Max();
        return known.AddRange(Enumerable.Range(known.Length + 1, (int)highest + 1 - known.Length)
            .Select(number => new Configuration(new ConfigNumber(number), epoch, shards)));
    }

    private static ImmutableSortedDictionary<GroupId, int> Sizes(MetaState old, List<SurvivingGroup> groups)
    {
        return groups.Select(
            group => KeyValuePair.Create(group.Id, SizeOf(group.Id, group.Leader!.Founders.Voters.Length)))
            .Append(KeyValuePair.Create(MetaState.MetaGroup, SizeOf(MetaState.MetaGroup, 0)))
            .ToImmutableSortedDictionary();

        int SizeOf(GroupId group, int founders) => Math.Max(
            old.Placements.GetValueOrDefault(group)?.Staying.Count() ?? founders,
            old.Recovery?.Sizes.GetValueOrDefault(group) ?? 0);
    }
}
