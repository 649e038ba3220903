using ShardedKv.Raft;

namespace ShardedKv.Actors.Metrics;

/// <summary>What a write to the journal takes.</summary>
/// <param name="At">When that was last learned, by the node's monotonic clock.</param>
internal sealed record JournalPace(TimeSpan WriteTime, MonotonicTime At);
