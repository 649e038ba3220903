using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;

namespace ShardedKv.Core.Requests;

/// <summary>
/// A position in the history of one shard. Replies carry marks, and a <see cref="SessionToken"/> collects them.
/// </summary>
/// <param name="Shard">The shard.</param>
/// <param name="Revision">
/// The revision of the shard's newest change at that position. It stays valid when the shard moves to another group.
/// </param>
/// <param name="Cluster">The cluster that the shard belongs to, or null if the mark does not say.</param>
public readonly record struct ShardMark(ShardId Shard, Revision Revision, ClusterId? Cluster = null)
{
    public override string ToString() => $"{Shard}{Revision}";
}
