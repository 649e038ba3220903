using ShardedKv.Engine.Life;

namespace ShardedKv.Engine.Nodes;

/// <summary>Whether the data directory's disk has room for writes. Pure. Clients are to write elsewhere while there is some left, which keeps the groups
/// alive: votes and hard states still find room.</summary>
/// <param name="freeBytesMin">0: it always has.</param>
internal sealed class DiskWatch(string node, string path, long freeBytesMin)
{
    // More than the journal and the stores keep for reuse on most nodes.
    private const long SavingMarginBytes = 256L << 20;

    /// <summary>How much of the reserve is left.</summary>
    public ReserveLevel Reserve { get; private set; }

    /// <summary>Journal and stores are to give back all the space that they can. This begins well before the reserve
    /// is reached, so that writes are refused only when data fills the disk.</summary>
    public bool SavesSpace { get; private set; }

    /// <summary>What is missing, and the remedy; null: nothing.</summary>
    public string? Shortage { get; private set; }

    /// <param name="freeBytes">Null: it could not be found out, and nothing changes.</param>
    /// <param name="keptBytes">The part of them that is not for writes, as sharded-kv.disk.free-percent-min says.
    /// </param>
    /// <returns>Whether there is a shortage from now on that was none, or the other way round.</returns>
    public bool Observe(long? freeBytes, long keptBytes = 0)
    {
        if (freeBytes is not { } free || freeBytesMin == 0)
        {
            return false;
        }

        var usable = free - keptBytes;
        SavesSpace = usable < freeBytesMin + (SavesSpace ? 2 * SavingMarginBytes : SavingMarginBytes)
            || usable < freeBytesMin + (freeBytesMin / 2);
        Reserve = free < freeBytesMin / 32 ? ReserveLevel.Spent
            : free < freeBytesMin / 4 ? ReserveLevel.Low
            : ReserveLevel.Ample;
        var wasShort = Shortage is not null;

        // A quarter more than what began it: a disk that is being filled and tidied does not make leaders flicker.
        var isShort = usable < (wasShort ? freeBytesMin + (freeBytesMin / 4) : freeBytesMin);
        Shortage = !isShort ? null : Shortage ??
            $"The disk of node {node} has {free >> 20} MiB free at {path}, "
            + $"less than sharded-kv.disk.free-bytes-min ({freeBytesMin >> 20} MiB)"
            + (keptBytes == 0 ? "" : $" and sharded-kv.disk.free-percent-min ({keptBytes >> 20} MiB) together")
            + ". Free up space on that disk";
        return wasShort != isShort;
    }
}
