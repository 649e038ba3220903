namespace ShardedKv.Core.Requests;

/// <summary>Why a request was answered <see cref="Unavailable"/>, as far as any code depends on it.</summary>
internal enum UnavailableCause
{
    Other,

    /// <summary>The node has accepted a watch's token, but does not hear the leader of a watched shard.</summary>
    WatchedShardSilent,
}
