using ShardedKv.Raft;

namespace ShardedKv.Engine.Drivers;

/// <summary>Sets when a Raft log is compacted, and how much of it is kept. Compaction only discards entries that are
/// durable in the store.</summary>
internal sealed record CompactionOptions
{
    /// <summary>Compaction is due when it would discard this many entries, or <see cref="BytesMin"/> bytes.</summary>
    public int EntriesMin { get; init; } = 16_384;

    /// <summary>Compaction is due when it would discard this many payload bytes, or <see cref="EntriesMin"/>
    /// entries.</summary>
    public long BytesMin { get; init; } = 1L << 20;

    /// <summary>The maximum number of entries in the tail. The tail consists of entries that are kept although they are
    /// durable in the store, so that a follower that is slightly behind needs no snapshot.</summary>
    public int TailEntriesMax { get; init; } = 8192;

    /// <summary>The maximum payload bytes of the tail. <see cref="TailEntriesMax"/> applies as well.</summary>
    public long TailBytesMax { get; init; } = 16L << 20;

    /// <summary>The payload bytes of tail that every replica keeps, within the two maximums. Only a leader keeps more,
    /// for a follower that lacks the entries. The log is in memory, and a node has one for each of its
    /// groups.</summary>
    public long TailBytesMin { get; init; } = 1L << 20;

    /// <summary>The payload bytes that are kept in addition to the tail, after a snapshot that is being made or
    /// fetched. Without those entries the snapshot would be useless, and a follower of a busy group would never catch
    /// up. Beyond this limit the log is compacted anyway.</summary>
    public long HeldBytesMax { get; init; } = 128L << 20;

    internal void Check()
    {
        DriverOptions.Positive(EntriesMin, nameof(EntriesMin));
        DriverOptions.Positive(BytesMin, nameof(BytesMin));
        NotNegative(TailEntriesMax, nameof(TailEntriesMax));
        NotNegative(TailBytesMax, nameof(TailBytesMax));
        NotNegative(TailBytesMin, nameof(TailBytesMin));
        NotNegative(HeldBytesMax, nameof(HeldBytesMax));
    }

    private static void NotNegative(long value, string name) => Invariant.Holds(value >= 0, $"{name} is not negative");
}
