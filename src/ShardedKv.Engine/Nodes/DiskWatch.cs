using ShardedKv.Engine.Drivers;

namespace ShardedKv.Engine.Nodes;

/// <summary>
/// Decides from measurements of free space whether the data directory's disk can take writes. It reports a shortage
/// while a reserve is still free, so that replicas can still save their terms and votes. It does no I/O.
/// </summary>
/// <param name="freeBytesMin">The size of the reserve. 0 turns the check off.</param>
internal sealed class DiskWatch(string node, string path, long freeBytesMin)
{
    // More than the journal and the stores keep for reuse on most nodes.
    private const long SavingMarginBytes = 256L << 20;

    /// <summary>How much of the reserve is left.</summary>
    public ReserveLevel Reserve { get; private set; }

    /// <summary>
    /// True if the journal and the stores should release all the space that they can. This begins well before the
    /// reserve is reached, so that writes are refused only when data fills the disk.
    /// </summary>
    public bool SavesSpace { get; private set; }

    /// <summary>Describes the shortage of space and its remedy. Null if the disk has enough space.</summary>
    public string? Shortage { get; private set; }

    /// <summary>Updates the properties from a new measurement.</summary>
    /// <param name="freeBytes">The free space, or null if it could not be measured, in which case nothing
    /// changes.</param>
    /// <param name="keptBytes">The part of the free space that sharded-kv.disk.free-percent-min withholds from
    /// writes.</param>
    /// <param name="unflushedBytes">What the stores have accepted and will write soon. It does not count as free.
    /// </param>
    /// <returns>True if a shortage has just begun or ended.</returns>
    public bool Observe(long? freeBytes, long keptBytes = 0, long unflushedBytes = 0)
    {
        if (freeBytes is not { } free || freeBytesMin == 0)
        {
            return false;
        }

        var usable = free - keptBytes - unflushedBytes;
        SavesSpace = usable < freeBytesMin + (SavesSpace ? 2 * SavingMarginBytes : SavingMarginBytes)
            || usable < freeBytesMin + (freeBytesMin / 2);
        Reserve = free < freeBytesMin / 32 ? ReserveLevel.Spent
            : free < freeBytesMin / 4 ? ReserveLevel.Low
            : ReserveLevel.Ample;
        var wasShort = Shortage is not null;

        // A shortage ends only at a quarter above the limit. Without this hysteresis, a disk that is being filled and
        // compacted would make leaders move back and forth.
        var isShort = usable < (wasShort ? freeBytesMin + (freeBytesMin / 4) : freeBytesMin);
        var pending = usable + unflushedBytes < freeBytesMin
            ? ""
            : $"of which its stores are about to use {unflushedBytes >> 20} MiB, leaving ";
        Shortage = !isShort ? null : Shortage ??
            $"The disk of node {node} has {free >> 20} MiB free at {path}, {pending}"
            + $"less than sharded-kv.disk.free-bytes-min ({freeBytesMin >> 20} MiB)"
            + (keptBytes == 0 ? "" : $" and sharded-kv.disk.free-percent-min ({keptBytes >> 20} MiB) together")
            + ". Free up space on that disk";
        return wasShort != isShort;
    }
}
