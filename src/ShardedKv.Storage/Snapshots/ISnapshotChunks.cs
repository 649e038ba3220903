using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Snapshots;

/// <summary>A snapshot that other replicas can fetch. Disposing of it deletes its files.</summary>
internal interface ISnapshotChunks : IDisposable
{
    SnapshotManifest Manifest { get; }

    /// <returns>The chunk with its checksum.</returns>
    /// <exception cref="StoreException">The disk refused.</exception>
    byte[] Read(int chunk);
}
