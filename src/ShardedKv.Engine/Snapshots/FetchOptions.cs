namespace ShardedKv.Engine.Snapshots;

/// <summary>Bounds of one snapshot's fetch.</summary>
internal sealed record FetchOptions
{
    /// <summary>Chunks that one question may ask for; what is answered, whatever the asker's settings say.</summary>
    public const int WindowChunksMax = 256;

    /// <summary>Chunks on their way.</summary>
    public required int WindowChunks { get; init; }

    /// <summary>Chunks that all fetches of a node may have on their way together. A fast fetch widens its window to
    /// its share of them. 0 keeps every window at <see cref="WindowChunks"/>.</summary>
    public int SharedChunks { get; init; }

    /// <summary>After so long without a chunk it is asked again, from the first that is missing.</summary>
    public required TimeSpan Retry { get; init; }

    /// <summary>So many times in a row, without a chunk; then the fetch fails.</summary>
    public required int TriesMax { get; init; }

    /// <summary>Damaged chunks that are fetched again; one more, and the fetch fails.</summary>
    public required int DamagedMax { get; init; }
}
