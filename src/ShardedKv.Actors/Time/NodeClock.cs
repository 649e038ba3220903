using ShardedKv.Raft;

namespace ShardedKv.Actors.Time;

/// <summary>Where the shells read time: the pure cores take it as an input.</summary>
internal sealed class NodeClock(TimeProvider time)
{
    private readonly long _start = time.GetTimestamp();

    /// <summary>Never goes back; counts from the node's start.</summary>
    public MonotonicTime Now => new((long)time.GetElapsedTime(_start).TotalMilliseconds);

    /// <summary>Milliseconds since 1970. For people to read: it may be wrong, and may be set. Nothing is decided by it.</summary>
    public long Wall => time.GetUtcNow().ToUnixTimeMilliseconds();
}
