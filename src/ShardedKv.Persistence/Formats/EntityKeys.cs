using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;

namespace ShardedKv.Persistence.Formats;

/// <summary>The keys of one persistence ID.</summary>
internal sealed class EntityKeys(string id, byte[] idBytes, PartitionKeys partition)
{
    public string Id => id;

    public ReadOnlyMemory<byte> IdBytes => idBytes;

    public PartitionKeys Partition => partition;

    /// <summary>Holds the <see cref="EntityHead"/>. Only an erasure deletes it.</summary>
    public Key Head { get; } = partition.Head(idBytes);

    /// <summary>Holds a sequence number up to which all events have been deleted, and none is kept.</summary>
    public Key DeletedTo => partition.DeletedTo(idBytes);

    /// <summary>Each holds an <see cref="EventRow"/>.</summary>
    public NumberedKeys Events => partition.Events(idBytes);

    /// <summary>Where the <see cref="EventRow"/> with this stamp and last number is kept after its deletion.</summary>
    public Key Kept(long stamp, long lastSequenceNr) => partition.Kept(idBytes, stamp)[lastSequenceNr];

    /// <summary>Each holds a <see cref="SnapshotRow"/>.</summary>
    public NumberedKeys Snapshots => partition.Snapshots(idBytes);

    /// <summary>It identifies nobody, so it may outlast an erasure.</summary>
    public ushort ShortHash => PartitionLayout.ShortHashOf(idBytes);

    /// <summary>Each holds an <see cref="ErasureMark"/>, under the highest sequence number at an erasure of an ID with
    /// this <see cref="ShortHash"/>. It also refuses a writer which has no fence, and has outlived that erasure.
    /// </summary>
    public NumberedKeys Erasures => NumberedKeys.Around(Key.Of(partition.Layout.Ended(idBytes, 0)));
}
