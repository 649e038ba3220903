using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Formats;

/// <summary>The keys of one persistence ID.</summary>
internal sealed class EntityKeys(string id, byte[] idBytes, PartitionKeys partition)
{
    public string Id => id;

    public PartitionKeys Partition => partition;

    /// <summary>Holds the highest sequence number, which is 0 if there are only snapshots. It is never deleted.
    /// </summary>
    public Key Head { get; } = partition.Head(idBytes);

    /// <summary>Holds a sequence number up to which all events have been deleted.</summary>
    public Key DeletedTo => partition.DeletedTo(idBytes);

    /// <summary>Each holds an <see cref="EventRow"/>.</summary>
    public NumberedKeys Events { get; } = partition.Events(idBytes);

    /// <summary>Each holds a <see cref="SnapshotRow"/>.</summary>
    public NumberedKeys Snapshots => partition.Snapshots(idBytes);
}
