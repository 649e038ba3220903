using System.Collections.Immutable;
using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Engine.Recoveries;
using ShardedKv.Raft;

namespace ShardedKv.Core.HandOff;

/// <summary>What a group has of shards, as one of its replicas has applied it. All of it is of one entry: put together from what is read one after the other, a
/// group that freezes its last shard would seem to be empty for a moment, and be dissolved with it. All lists are in the order of shard and number.</summary>
/// <param name="Configuration">That the group is at.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record HandOffView(
    GroupId Group,
    Configuration Configuration,
    ImmutableArray<ShardId> Serving,
    ImmutableArray<StagingShard> Staging,
    ImmutableArray<FrozenShard> Frozen,
    ImmutableArray<CollectDuty> Duties)
{
    internal RecoveryMark Recovery { get; init; }

    /// <summary>Nothing of another group's is here and nothing is owed: what the group serves apart, it could end.</summary>
    public bool IsClear => Staging.IsEmpty && Frozen.IsEmpty && Duties.IsEmpty;

    /// <summary>The configuration took the shard away, and it is here until its next group has it: nobody serves it meanwhile.</summary>
    public bool IsFrozen(ShardId shard, ConfigNumber lostAt) => Frozen.Any(frozen => frozen.Shard == shard && frozen.LostAt == lostAt);

    /// <summary>The answer has rows of a shard that is served here yet: nobody waits for them.</summary>
    internal bool IsAhead(HandOffMessage answer) => answer is PulledRows && !IsFrozen(answer.Shard, answer.Number);
}

/// <summary>A shard that comes, or whose coming is announced.</summary>
/// <param name="Number">Of the configuration that gives it to the group. Above the group's own: it is announced.</param>
/// <param name="Copy">Null: the copy has not begun.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StagingShard(ShardId Shard, ConfigNumber Number, GroupId From, CopyCursor? Copy);

/// <summary>A shard that was given away and is not collected.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FrozenShard(ShardId Shard, ConfigNumber Generation, ConfigNumber LostAt, GroupId To);

/// <summary>The group has the shard by configuration <paramref name="Number"/>, and owes <paramref name="From"/> the word that it may delete its own.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CollectDuty(ShardId Shard, ConfigNumber Number, GroupId From);
