using ShardedKv.Core.Groups;
using ShardedKv.Core.HandOff;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;

namespace ShardedKv.Engine.Replicas;

/// <summary>When an idle group may stop its heartbeats and most of its ticks.</summary>
internal static class SleepRules
{
    /// <summary>A sleeping group notices later that its leader is cut off, which only many groups make worthwhile.
    /// </summary>
    public const int AutoGroupsMin = 32;

    /// <summary>Released nodes can be put to sleep, but do not wake when their leader's node is lost. None of them
    /// knows this level.</summary>
    private const int LevelMin = FeatureLevels.Logins;

    /// <param name="groupsMin">The data groups that the cluster must have.</param>
    public static bool AllowsSleep(MetaState? cluster, int groupsMin) =>
        cluster is { FeatureLevel: >= LevelMin } && cluster.Placements.Count > groupsMin;

    /// <summary>Whether the group is moving a shard, or has yet to follow a configuration.</summary>
    public static bool IsChanging(HandOffView shards, MetaState? cluster) =>
        !shards.Staging.IsEmpty || !shards.Frozen.IsEmpty || !shards.Duties.IsEmpty
        || (cluster?.Configurations is [.., var newest] && newest.Number > shards.Configuration.Number);
}
