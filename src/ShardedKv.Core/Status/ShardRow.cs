namespace ShardedKv.Actors.Status;

/// <summary>The status of one shard in the newest shard map.</summary>
/// <param name="Shard">The shard's number.</param>
/// <param name="First">The first hash of the shard's range, as eight hexadecimal digits.</param>
/// <param name="End">
/// The exclusive end of the range, as eight hexadecimal digits, or <c>100000000</c> for the last shard.
/// </param>
/// <param name="Group">The group that owns the shard.</param>
/// <param name="State">
/// The state that the group reports, such as <c>Serving</c>. It is <c>Unknown</c> if the group did not answer, and
/// <c>Leaderless</c> if the group has the shard but no leader.
/// </param>
public sealed record ShardRow(int Shard, string First, string End, int Group, string State)
{
    /// <summary>
    /// The size of the shard's keys and values, plus about 25 bytes for each key, or null if it is unknown. The group's
    /// leader counted it a few seconds ago, or longer ago with millions of keys.
    /// </summary>
    public long? Bytes { get; init; }

    /// <summary>The number of keys at the same count, or null if it is unknown.</summary>
    public long? Keys { get; init; }

    /// <summary>The load of requests that concern only this shard, or null if there is none or it is unknown.</summary>
    public LoadRow? Load { get; init; }

    /// <summary>
    /// True if the shard has been between its old and its new group for more than five seconds. Neither serves it.
    /// </summary>
    public bool IsFrozen { get; init; }

    /// <summary>The progress of the shard's move to another group, or null if it is not moving.</summary>
    public ShardCopyRow? Copy { get; init; }
}

/// <summary>The progress of copying a shard to another group.</summary>
/// <param name="From">The group that has the data.</param>
/// <param name="To">The group that receives the data.</param>
/// <param name="Number">The number of the shard map that assigns the shard to the receiving group.</param>
/// <param name="IsAnnounced">
/// True if that map is not in effect yet. The data is copied in advance while the old group still serves the shard.
/// </param>
/// <param name="Rows">The rows copied since the receiving group's current leader was elected.</param>
/// <param name="Bytes">The bytes copied in the same time.</param>
/// <param name="IsClose">True if the copy has nearly caught up.</param>
public sealed record ShardCopyRow(int From, int To, long Number, bool IsAnnounced, long Rows, long Bytes, bool IsClose)
{
    /// <summary>An estimate of what <see cref="Bytes"/> will be at the end, or null if there is none.</summary>
    public long? TotalBytes { get; init; }

    /// <summary>How far the copy is, in words like those of <see cref="ReplicaRow.Progress"/>.</summary>
    public string? Progress { get; init; }
}
