using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Groups;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <summary>Says which copy of a shard a recovery continues from.</summary>
/// <param name="Group">The group with the shard's newest complete copy, or else with an unfinished one. Null if the
/// shard starts empty.</param>
/// <param name="IsAtRisk">That copy may lack acknowledged writes.</param>
internal sealed record ShardFate(ShardId Shard, GroupId? Group, bool IsAtRisk)
{
    /// <summary>The copy is that of an unfinished move, so it may lack any key.</summary>
    public bool IsIncomplete { get; init; }
}

/// <summary>Decides which group owns each shard after a recovery. It goes by the data that the groups hold, because the
/// newest surviving configuration may be older or newer than that data.</summary>
internal static class ShardFates
{
    public static ImmutableArray<ShardFate> Of(Survivors survivors)
    {
        var copies = survivors.DataGroups.Values
            .SelectMany(group => group.Source?.State!.Copies ?? [], (group, copy) => (Group: group, Copy: copy))
            .Where(found => found.Copy.State != ShardState.Staging)
            .OrderByDescending(found => found.Copy.Generation)
            .ToLookup(found => found.Copy.Shard);
        return
        [
            .. survivors.Meta.LastConfiguration().Shards.Select(assigned => assigned.Shard).Order().Select(shard =>
                copies[shard].FirstOrDefault() is ({ } group, var copy)
                    ? new ShardFate(shard, group.Id, !IsCurrent(copy, group, survivors))
                    : WithoutCompleteCopy(shard, survivors)),
        ];
    }

    /// <summary>Falls back to the unfinished copy of a move, if there is one. Only a read-only node can lag so far that
    /// it has nothing else. An interrupted recovery may since have promoted that node.</summary>
    private static ShardFate WithoutCompleteCopy(ShardId shard, Survivors survivors)
    {
        var wasChosen = survivors.Meta.Recovery?.IncompleteShards.Contains(shard) == true;
        var holder = survivors.DataGroups.Values
            .Where(group => group.Source is { } source && (wasChosen || survivors.IsReadOnly(source.Node)))
            .SelectMany(group => group.Source!.State!.Copies, (group, copy) => (Group: group, Copy: copy))
            .Where(found => found.Copy.Shard == shard && found.Copy.IsUnfinished)
            .OrderBy(unfinished => unfinished.Copy.Generation)
            .Select(found => found.Group)
            .LastOrDefault();
        return new ShardFate(shard, holder?.Id, IsAtRisk: true) { IsIncomplete = holder is not null };
    }

    /// <summary>Whether a copy is certain to have every acknowledged write of its shard.</summary>
    private static bool IsCurrent(ShardCopyFindings copy, SurvivingGroup group, Survivors survivors)
    {
        // An earlier recovery has found the shard at risk, and was interrupted before it raised its revision.
        if (survivors.Meta.Recovery is { } earlier && earlier.ShardsAtRisk.Contains(copy.Shard)
            && copy.Revision < earlier.RevisionFloor.Value)
        {
            return false;
        }

        if (copy is not { LostAt: { } lostAt, To: { } to })
        {
            return group.IsIntact;
        }

        // A frozen copy has every write, unless the next group has installed the shard and passed it on.
        return survivors.DataGroups.GetValueOrDefault(to) is { IsIntact: true, Source.State: { } next }
            && (next.Configuration < lostAt
                || next.Copies.Any(other => other.Shard == copy.Shard && other.Generation == lostAt));
    }
}
