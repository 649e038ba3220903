using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <param name="Group">The group with the shard's newest complete copy, or else with an unfinished one. Null if the
/// shard starts empty.</param>
/// <param name="IsAtRisk">That copy may lack acknowledged writes.</param>
internal sealed record ShardFate(ShardId Shard, GroupId? Group, bool IsAtRisk)
{
    /// <summary>The copy is that of an unfinished move, so it may lack any key.</summary>
    public bool IsIncomplete { get; init; }
}

/// <summary>Decides where each shard goes on. It goes by what the groups have, because the newest configuration that
/// survives may be older or newer than they are.</summary>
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

    /// <summary>Only a read-only node can lag so far that a move has left it nothing but the unfinished copy. It may
    /// have been promoted by a recovery that was then interrupted.</summary>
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
