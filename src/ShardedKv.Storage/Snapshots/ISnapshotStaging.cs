using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Snapshots;

/// <summary>Builds a store from the chunks of a snapshot. Disposing of it deletes what is not finished.</summary>
internal interface ISnapshotStaging : IDisposable
{
    /// <summary>Takes the next chunk.</summary>
    /// <returns>False if it fails its checksum. Nothing has changed then, and it may be fetched again.</returns>
    /// <exception cref="StoreException">The disk refused, or the snapshot is damaged.</exception>
    bool TryAdd(ReadOnlyMemory<byte> record);

    /// <summary>Checks the whole snapshot, and makes the store durable.</summary>
    /// <exception cref="StoreException">As in <see cref="TryAdd"/>.</exception>
    void Finish();
}
