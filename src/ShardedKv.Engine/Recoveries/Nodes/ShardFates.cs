using System.Collections.Immutable;
using ShardedKv.Core.Groups;
using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Recoveries;

/// <param name="Group">The group with the shard's newest complete copy; null if none has one.</param>
/// <param name="IsAtRisk">That copy may lack acknowledged writes.</param>
internal sealed record ShardFate(ShardId Shard, GroupId? Group, bool IsAtRisk);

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
                    : new ShardFate(shard, null, IsAtRisk: true)),
        ];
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
