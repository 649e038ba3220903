using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>The memtable that a busy store flushed last. It holds nothing that the disk does not, but a lookup in it is
/// much faster. Most writes read the row that they replace, so without it each flush would send all busy keys to the
/// disk's engine once more.</summary>
/// <remarks>Snapshots share this object, so that one which lives long does not keep a released table in memory.
/// </remarks>
internal sealed class KeptTable(Memtable table)
{
    private volatile Memtable? kept = table;

    /// <returns>Null if the table does not have the key, or has been released.</returns>
    public MemtableVersion? Find(ReadOnlySpan<byte> key, int hash, long sequence) => kept?.Find(key, hash, sequence);

    public void Release() => kept = null;
}
