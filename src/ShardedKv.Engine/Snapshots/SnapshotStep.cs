namespace ShardedKv.Engine.Snapshots;

/// <summary>What who fetches a snapshot asks, and what who holds it answers. Closed.</summary>
internal abstract record SnapshotStep
{
    private SnapshotStep()
    {
    }

    internal sealed record AskManifest : SnapshotStep
    {
        public static readonly AskManifest Instance = new();

        /// <summary>The format of the RocksDB stores whose files the receiver can install; 0 if it needs rows.</summary>
        public int CheckpointFormat { get; init; }
    }

    /// <summary>Chunks [<paramref name="First"/>, First + <paramref name="Count"/>).</summary>
    internal sealed record AskChunks(int First, int Count) : SnapshotStep;

    /// <summary>Encoded.</summary>
    internal sealed record Manifest(ReadOnlyMemory<byte> Bytes) : SnapshotStep;

    /// <param name="Record">With its checksum.</param>
    internal sealed record Chunk(int Number, ReadOnlyMemory<byte> Record) : SnapshotStep;

    /// <summary>It was dropped, or is of a former life; or cannot be read.</summary>
    internal sealed record Gone : SnapshotStep
    {
        public static readonly Gone Instance = new();
    }

    /// <summary>The source makes it, and is asked again.</summary>
    internal sealed record NotYet : SnapshotStep
    {
        public static readonly NotYet Instance = new();
    }
}
