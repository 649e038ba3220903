using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Meta;

/// <summary>Checks which shard maps may be planned or published after the last configuration.</summary>
internal static class PlanRules
{
    /// <summary>Returns why the shard map cannot follow the last configuration, or null if it can.</summary>
    public static string? Refusal(MetaState state, ImmutableArray<ShardAssignment> shards)
    {
        if (ConfigurationRules.Refusal(shards) is { } fault)
        {
            return fault;
        }

        foreach (var shard in shards)
        {
            if (!state.Placements.ContainsKey(shard.Group))
            {
                return $"{shard.Shard} is given to {shard.Group}, which is nowhere";
            }

            if (state.Left.ContainsKey(shard.Group))
            {
                return $"{shard.Shard} is given to {shard.Group}, which has left";
            }
        }

        var last = state.LastConfiguration().Shards;
        if (last.IsEmpty || last.SequenceEqual(shards))
        {
            return null;
        }

        // The data groups would reject both of the following changes (see ConfigurationStep), so neither is published.
        if (state.FeatureLevel < FeatureLevels.HandOff)
        {
            return $"a shard would move, which needs feature level {FeatureLevels.HandOff}; the cluster is at {state.FeatureLevel}";
        }

        return AreSameShards(last, shards)
            ? null
            : "a shard's range would change, which needs more than a hand-off";
    }

    /// <summary>Whether both maps have the same shards with the same ranges, whichever groups own them.</summary>
    public static bool AreSameShards(ImmutableArray<ShardAssignment> left, ImmutableArray<ShardAssignment> right)
    {
        if (left.Length != right.Length)
        {
            return false;
        }

        // This avoids LINQ, because it runs for every configuration each time a state is encoded.
        for (var i = 0; i < left.Length; i++)
        {
            if (left[i].Shard != right[i].Shard || left[i].Range != right[i].Range)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Checks that the shard map does what the operation asks for. Otherwise a leave, for example, could be
    /// completed while its group still has a shard.</summary>
    /// <returns>The reason for refusing the map, or null if it is accepted.</returns>
    public static string? RefusalOf(Operation operation, ImmutableArray<ShardAssignment> shards)
    {
        if (operation.Formed.Length < operation.Body.GroupsToForm)
        {
            return $"{operation.Formed.Length} of {operation.Body.GroupsToForm} groups are formed";
        }

        return operation.Body switch
        {
            Leave leave => shards.Where(shard => leave.Groups.Contains(shard.Group))
                .Select(shard => $"{shard.Group} leaves and has {shard.Shard}").FirstOrDefault(),
            Move move => shards.Where(shard => shard.Shard == move.Shard && shard.Group != move.To)
                .Select(shard => $"{shard.Shard} is to be with {move.To} and is with {shard.Group}").FirstOrDefault(),
            Drain => "a drain is done without a configuration",
            _ => null,
        };
    }
}
