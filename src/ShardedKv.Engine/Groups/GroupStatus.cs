using System.Collections.Immutable;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Groups;

/// <summary>The status of a data group, as its store records it at the log position
/// <paramref name="Applied"/>.</summary>
/// <param name="Shards">Every shard generation that the group has a record of, sorted by range.</param>
internal sealed record GroupStatus(
    GroupId Group, ConfigNumber Configuration, LogPosition Applied, LogTime LogTime, ImmutableArray<ShardStatus> Shards)
{
    public int Serving => Shards.Count(shard => shard.State == ShardState.Serving);
}

/// <summary>The status of one generation of a shard in a group.</summary>
/// <param name="Revision">The shard's revision, which rises with every write that changes the shard.</param>
internal sealed record ShardStatus(
    ShardId Shard, RoutingRange Range, ShardState State, ConfigNumber Generation, Revision Revision)
{
    /// <summary>The group from which the shard came or is being copied. It is null if the shard had no previous
    /// owner.</summary>
    public GroupId? From { get; init; }

    /// <summary>The group that owns the shard next. It is null until a configuration moves the shard away.</summary>
    public GroupId? To { get; init; }

    /// <summary>The progress of the newest restore into the shard, or null if there was none. It changes with each part
    /// of a restore.</summary>
    internal RestoreMark? Restored { get; init; }

    internal static ShardStatus Of(ShardId shard, ShardRecord record) =>
        new(shard, record.Range, record.State, record.Generation, record.Revision)
        {
            From = record.From,
            To = record.To,
            Restored = record.Restored,
        };
}
