using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>An immutable view of the shards that a group serves, receives and gives away, as one replica has applied
/// them.</summary>
/// <remarks>All parts come from the same log entry. If they were read one after another, a group that freezes its last
/// shard could seem empty for a moment, and be dissolved with the shard's data. All lists are ordered by shard and
/// configuration number.</remarks>
/// <param name="Configuration">The configuration that the group has applied.</param>
internal sealed record HandOffView(
    GroupId Group,
    Configuration Configuration,
    ImmutableArray<ShardId> Serving,
    ImmutableArray<StagingShard> Staging,
    ImmutableArray<FrozenShard> Frozen,
    ImmutableArray<CollectDuty> Duties)
{
    internal RecoveryMark Recovery { get; init; }

    /// <summary>True if the group has no unfinished hand-off. It could then be dissolved, unless it serves
    /// shards.</summary>
    public bool IsClear => Staging.IsEmpty && Frozen.IsEmpty && Duties.IsEmpty;

    /// <summary>Whether configuration <paramref name="lostAt"/> took the shard away, and the group still keeps it for
    /// the target. This group no longer serves it.</summary>
    public bool IsFrozen(ShardId shard, ConfigNumber lostAt) =>
        Frozen.Any(frozen => frozen.Shard == shard && frozen.LostAt == lostAt);

    /// <summary>Whether the answer has rows of a shard that is not frozen yet, so that no client is waiting for
    /// them.</summary>
    internal bool IsBackgroundCopy(HandOffMessage answer) =>
        answer is PulledRows && !IsFrozen(answer.Shard, answer.Number);
}

/// <summary>A shard that is moving to this group, or whose move is announced.</summary>
/// <param name="Number">The number of the configuration that gives the shard to the group. If it is above the group's
/// own, the move is only announced.</param>
/// <param name="Copy">The copy's cursor, or null if the copy has not begun.</param>
internal sealed record StagingShard(ShardId Shard, ConfigNumber Number, GroupId From, CopyCursor? Copy);

/// <summary>A shard that this group has given away and not yet deleted.</summary>
internal sealed record FrozenShard(ShardId Shard, ConfigNumber Generation, ConfigNumber LostAt, GroupId To);

/// <summary>Records that the group has installed the shard for configuration <paramref name="Number"/>, and must still
/// tell the source <paramref name="From"/> to delete its copy.</summary>
internal sealed record CollectDuty(ShardId Shard, ConfigNumber Number, GroupId From);
