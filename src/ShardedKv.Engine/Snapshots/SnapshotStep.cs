namespace ShardedKv.Engine.Snapshots;

/// <summary>A request or an answer in the protocol that transfers a snapshot between replicas. The nested records are
/// its only cases.</summary>
internal abstract record SnapshotStep
{
    private SnapshotStep()
    {
    }

    internal sealed record AskManifest : SnapshotStep
    {
        public static readonly AskManifest Instance = new();

        /// <summary>The format of the RocksDB stores whose files the receiver can install, or 0 if it needs
        /// rows.</summary>
        public int CheckpointFormat { get; init; }
    }

    /// <summary>Requests <paramref name="Count"/> consecutive chunks, beginning with
    /// <paramref name="First"/>.</summary>
    internal sealed record AskChunks(int First, int Count) : SnapshotStep;

    /// <summary>Carries the snapshot's encoded manifest.</summary>
    internal sealed record Manifest(ReadOnlyMemory<byte> Bytes) : SnapshotStep;

    /// <summary>Carries one chunk.</summary>
    /// <param name="Record">The chunk's data with its checksum.</param>
    internal sealed record Chunk(int Number, ReadOnlyMemory<byte> Record) : SnapshotStep;

    /// <summary>Says that the snapshot was dropped, was made before the source restarted, or cannot be read.</summary>
    internal sealed record Gone : SnapshotStep
    {
        public static readonly Gone Instance = new();
    }

    /// <summary>Says that the source is still making the snapshot, so the requester should retry.</summary>
    internal sealed record NotYet : SnapshotStep
    {
        public static readonly NotYet Instance = new();
    }
}
