using ShardedKv.Core.Keys;
using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Reports the progress of one shard's copy. The counts start when the current leader of the target begins to
/// work on the copy.</summary>
/// <param name="IsAnnounced">True if the move is only planned: the target has not yet applied the configuration that
/// gives it the shard.</param>
/// <param name="Rows">The number of rows received, including changed rows.</param>
/// <param name="Bytes">The encoded size of those rows.</param>
/// <param name="Lag">The number of the source's log entries that the copy lacked at the source's last answer. Null
/// while the first pass over the rows is incomplete.</param>
/// <param name="IsClose">True if the copy has nearly caught up, so that little would remain to be fetched after a
/// freeze.</param>
internal sealed record CopyProgress(
    ShardId Shard, ConfigNumber Number, GroupId From, bool IsAnnounced, long Rows, long Bytes, long? Lag, bool IsClose)
{
    /// <summary>Counts the pieces with which the copy got further than it had been before: to a later row, or to a
    /// smaller lag.</summary>
    internal long Headway { get; init; }
}
