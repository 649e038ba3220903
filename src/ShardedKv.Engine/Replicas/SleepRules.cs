using ShardedKv.Engine.HandOff;
using ShardedKv.Engine.Drivers;
using ShardedKv.Engine.Meta;

namespace ShardedKv.Engine.Replicas;

/// <summary>Decides whether a replica needs its ticks, or its idle group may stop them and its heartbeats.</summary>
/// <param name="groupsMin">The data groups that the cluster must have; null if no group ever sleeps.</param>
internal sealed class SleepRules(int? groupsMin)
{
    /// <summary>A sleeping group notices later that its leader is cut off, which only many groups make worthwhile.
    /// </summary>
    public const int AutoGroupsMin = 32;

    /// <summary>Whether the replica must stay awake. Each tick recomputes it, and news between ticks can only set
    /// it.</summary>
    public bool NeedsTicks { get; private set; }

    /// <summary>Whether the group has a transaction that its leader may have to finish.</summary>
    public bool HasUnfinished { get; set; }

    /// <summary>Call on each tick.</summary>
    /// <param name="shards">Null for the meta group, which never sleeps.</param>
    /// <param name="isWaiting">Whether something has yet to expire, or the replica is catching up. Log time does not
    /// advance while ticks are skipped.</param>
    /// <returns>Whether the group may sleep; null if these rules do not decide it.</returns>
    public bool? Tick(MetaState? cluster, HandOffView? shards, GroupDisks disks, bool isWaiting)
    {
        if (groupsMin is not { } groups)
        {
            return null;
        }

        NeedsTicks = cluster is null || cluster.Placements.Count <= groups
            || shards is null || isWaiting || HasWork(cluster, shards, disks);
        return !NeedsTicks;
    }

    /// <summary>Whether the group has something to bring to an end.</summary>
    public bool HasWork(MetaState cluster, HandOffView? shards, GroupDisks disks) =>
        HasUnfinished || disks.NeedLeadersMoved || (shards is not null && IsChanging(shards, cluster));

    public void NoteClusterChange(MetaState cluster, HandOffView? shards) =>
        NeedsTicks |= groupsMin is not null && shards is not null && IsChanging(shards, cluster);

    public void NoteDiskChange(GroupDisks disks) => NeedsTicks |= groupsMin is not null && disks.NeedLeadersMoved;

    /// <summary>Whether the group is moving a shard, or has yet to follow a configuration.</summary>
    private static bool IsChanging(HandOffView shards, MetaState cluster) =>
        !shards.Staging.IsEmpty || !shards.Frozen.IsEmpty || !shards.Duties.IsEmpty
        || (cluster.Configurations is [.., var newest] && newest.Number > shards.Configuration.Number);
}
