using System.Collections.Immutable;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Describes one replica in the report that a node sends to other nodes. The member names are sent as JSON.
/// </summary>
/// <param name="Leader">The node of the leader that this replica knows, or null if it knows none.</param>
/// <param name="Configuration">The configuration number that the group has applied here.</param>
/// <param name="Serving">The shards that the group serves, according to this replica's store.</param>
internal sealed record ReplicaReportRow(
    int Group, long Replica, string Role, long Term, string? Leader, long Commit, long Applied, long Configuration,
    ImmutableArray<int> Serving)
{
    /// <summary>
    /// The shards that are being copied to the group, whether their move is only announced or already in effect. Empty
    /// in reports from versions without hand-off.
    /// </summary>
    public ImmutableArray<CopyRow> Copies { get; init; } = [];

    /// <summary>The shards that the group has given away and not yet deleted.</summary>
    public ImmutableArray<int> Frozen { get; init; } = [];

    /// <summary>
    /// True if the group has no incoming shard, no frozen shard, and no hand-off message left to send.
    /// </summary>
    public bool IsClear { get; init; }

    /// <summary>
    /// True if the replica has not caught up since it started. False in reports from versions that do not send it.
    /// </summary>
    public bool IsBehind { get; init; }

    /// <summary>True if a recovery has halted the group.</summary>
    public bool IsHalted { get; init; }

    /// <summary>
    /// The sizes of the shards at the leader's last count. Empty before the first count, and in reports from versions
    /// that do not count.
    /// </summary>
    public ImmutableArray<SizeRow> Sizes { get; init; } = [];

    /// <summary>
    /// The group's membership. Null unless the replica leads, and in reports from versions without membership changes.
    /// </summary>
    public MembersRow? Members { get; init; }
}

/// <summary>Gives the size of one shard.</summary>
/// <param name="Keys">The number of keys. Null in reports from versions that do not count them.</param>
internal sealed record SizeRow(int Shard, long Bytes, long? Keys = null);

/// <summary>Describes the progress of a shard that is being copied to a group.</summary>
/// <param name="Number">The number of the configuration that gives the shard to the group.</param>
/// <param name="Rows">The rows copied since this replica became the leader, or 0 if it is not the leader.</param>
/// <param name="IsClose">True if the copy has nearly caught up.</param>
internal sealed record CopyRow(int Shard, long Number, int From, bool IsAnnounced, long Rows, long Bytes, bool IsClose)
{
    /// <summary>
    /// A counter that changes whenever the copy gets further than before. Null in reports from versions that do not
    /// send it.
    /// </summary>
    public long? Headway { get; init; }
}
