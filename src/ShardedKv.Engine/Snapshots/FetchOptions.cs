namespace ShardedKv.Engine.Snapshots;

/// <summary>Holds the limits and timeouts for fetching one snapshot.</summary>
internal sealed record FetchOptions
{
    /// <summary>The maximum number of chunks that a source sends for one request, whatever the requester's settings
    /// are.</summary>
    public const int WindowChunksMax = 256;

    /// <summary>The number of chunks that may be in flight before the window is widened.</summary>
    public required int WindowChunks { get; init; }

    /// <summary>The number of chunks that all fetches of a node may have in flight together. A fast fetch widens its
    /// window up to its share of them. 0 keeps every window at <see cref="WindowChunks"/>.</summary>
    public int SharedChunks { get; init; }

    /// <summary>If nothing arrives for this long, the request is repeated from the first missing chunk.</summary>
    public required TimeSpan Retry { get; init; }

    /// <summary>The number of consecutive retries without an answer after which the fetch fails.</summary>
    public required int TriesMax { get; init; }

    /// <summary>The number of damaged chunks that are fetched again. One more makes the fetch fail.</summary>
    public required int DamagedMax { get; init; }
}
