using System.Collections.Immutable;

namespace ShardedKv.Engine.Nodes;

/// <summary>One replica in the report that a node sends to other nodes. The member names are sent as JSON.</summary>
/// <param name="Leader">The node that this replica knows as its leader's; null when it knows none.</param>
/// <param name="Configuration">The configuration number that the group has applied here.</param>
/// <param name="Serving">The shards that the group serves by this replica's store.</param>
internal sealed record ReplicaReportRow(
    int Group, long Replica, string Role, long Term, string? Leader, long Commit, long Applied, long Configuration, ImmutableArray<int> Serving)
{
    /// <summary>Shards that come here: announced, or the group's already. None in reports of programs that do not know hand-off.</summary>
    public ImmutableArray<CopyRow> Copies { get; init; } = [];

    /// <summary>Shards that were given away and are not collected yet.</summary>
    public ImmutableArray<int> Frozen { get; init; } = [];

    /// <summary>The group fetches no shard, has none of another group's yet, and owes no group a word.</summary>
    public bool IsClear { get; init; }

    /// <summary>The replica has not caught up since its start. False in reports of programs that do not say so.
    /// </summary>
    public bool IsBehind { get; init; }

    /// <summary>A recovery has halted the group.</summary>
    public bool IsHalted { get; init; }

    /// <summary>As the leader last counted them; none before it has counted, and in reports of programs that do not.</summary>
    public ImmutableArray<SizeRow> Sizes { get; init; } = [];

    /// <summary>The group's members, from its leader; null elsewhere, and in reports of programs that do not know how members change.</summary>
    public MembersRow? Members { get; init; }
}

/// <param name="Keys">Null in reports of programs that do not count them.</param>
internal sealed record SizeRow(int Shard, long Bytes, long? Keys = null);

/// <param name="Number">Of the configuration that gives the shard to the group.</param>
/// <param name="Rows">That were copied since this replica leads; 0 where it does not.</param>
/// <param name="IsClose">What is missing is copied in a moment.</param>
internal sealed record CopyRow(int Shard, long Number, int From, bool IsAnnounced, long Rows, long Bytes, bool IsClose)
{
    /// <summary>Changes whenever the copy gets further than before. Null in reports of programs that do not count it.
    /// </summary>
    public long? Headway { get; init; }
}
