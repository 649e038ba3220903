using ShardedKv.Engine.Snapshots;
using ShardedKv.Storage.Snapshots;

namespace ShardedKv.Actors.Settings;

/// <summary>Bounds of a snapshot's way between two nodes; settings section <c>sharded-kv.replica.snapshot</c>.</summary>
internal sealed record SnapshotSettings
{
    private const int AutoWindowChunks = 32;
    private const long SharedBytesMax = 8 << 20;

    /// <summary>Bytes of a chunk in the snapshots that are made here.</summary>
    public int ChunkBytes { get; init; } = 64 * 1024;

    /// <summary>Chunks on their way to one replica that fetches.</summary>
    public int WindowChunks { get; init; } = AutoWindowChunks;

    /// <inheritdoc cref="FetchOptions.SharedChunks"/>
    public int SharedChunks { get; init; } = 128;

    /// <summary>After so long without a chunk it is asked again, from the first that is missing.</summary>
    public TimeSpan Retry { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>So many times in a row, without a chunk; then the fetch fails.</summary>
    public int TriesMax { get; init; } = 10;

    /// <summary>Damaged chunks in one fetch that are fetched again; one more, and the fetch fails.</summary>
    public int DamagedMax { get; init; } = 8;

    /// <summary>The pause after a snapshot for which the disk had no room. It has no setting.</summary>
    public TimeSpan NoSpacePause { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The fetches of a read-only node may share a slow link, so one does not ask again while others get
    /// chunks. It has no setting.</summary>
    public bool SharesSlowLink { get; init; }

    public FetchOptions Fetch => new()
    {
        WindowChunks = WindowChunks,
        SharedChunks = SharedChunks,
        Retry = Retry,
        TriesMax = TriesMax,
        DamagedMax = DamagedMax,
    };

    /// <exception cref="SettingsException">A value is missing or out of range.</exception>
    public static SnapshotSettings Read(SettingsReader read)
    {
        const string Window = "replica.snapshot.window-chunks";
        var chunkBytes = (int)read.Bytes(
            "replica.snapshot.chunk-bytes", SnapshotManifest.ChunkBytesMin, SnapshotManifest.ChunkBytesMax);
        var sharedBytes = Math.Min(SharedBytesMax, PeerSettings.Read(read).BulkQueueBytesMax / 2);
        var isAuto = read.Text(Window) == "auto";
        return new()
        {
            ChunkBytes = chunkBytes,
            WindowChunks = isAuto ? AutoWindowChunks : read.Int(Window, 1, FetchOptions.WindowChunksMax),
            SharedChunks = isAuto ? (int)Math.Min(sharedBytes / chunkBytes, FetchOptions.WindowChunksMax) : 0,
            Retry = read.Duration("replica.snapshot.retry"),
            TriesMax = read.Int("replica.snapshot.tries-max", 1, 100_000),
            DamagedMax = read.Int("replica.snapshot.damaged-max", 0, 100_000),
        };
    }
}
