using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>The durable part of a store, below its memtables. Only the flusher calls it, except where a member says
/// otherwise.</summary>
internal interface IStoreBase
{
    string Path { get; }

    /// <summary>From any thread.</summary>
    long FileBytes { get; }

    /// <summary>From any thread.</summary>
    long WalBytes { get; }

    /// <summary>A view of what is durable now.</summary>
    BaseView OpenView();

    /// <summary>Writes a table and its position, wholly or not at all. Both are durable on return. After
    /// <see cref="StoreFailure.DiskFull"/> and <see cref="RollBack"/> it is called again with the same table.</summary>
    void Write(Memtable table, MemtableQueue queue);

    /// <summary>Snapshots read the table from here now.</summary>
    void AfterFlush(MemtableQueue queue);

    /// <summary>Gives back what it caches beyond its share of the node's memory.</summary>
    void Trim(MemtableQueue queue);

    /// <summary>Takes a short step toward freeing disk space.</summary>
    /// <returns>When to call it again; infinite: after the next flush.</returns>
    TimeSpan Tidy(MemtableQueue queue);

    /// <summary>Undoes what a write to a full disk has left unfinished.</summary>
    void RollBack();

    /// <summary>Adds the next durable rows, and verifies their checksums. From any thread.</summary>
    /// <param name="after">The last key that was read; empty at the beginning.</param>
    /// <returns>Whether there may be more.</returns>
    bool ReadForScrub(ReadOnlySpan<byte> after, List<KeyValuePair<byte[], byte[]>> rows);

    /// <summary>Verifies what reading the rows does not. From any thread.</summary>
    /// <returns>The bytes that each step has read.</returns>
    IEnumerable<long> CheckFiles();

    /// <summary>Views that are still held refuse reads from now on.</summary>
    void Close(bool hasFailed);
}
