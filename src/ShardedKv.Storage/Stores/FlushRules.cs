using ShardedKv.Engine.Store;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>Decides when a store freezes its active memtable, and whether it keeps one that it has flushed.</summary>
internal sealed class FlushRules(OrderedStoreOptions options)
{
    /// <summary>RocksDB rewrites its whole first level after a fixed number of flushes, however little of them goes
    /// there. Sorted runs go to files of their own, and would only make that happen more often. So a
    /// table may hold this many times as much of them.</summary>
    private const int BulkFactor = 4;

    /// <summary>A smaller run is cheaper as ordinary writes. The limit also bounds the number of runs in a table.
    /// </summary>
    private const int RunBytesMin = 8 * 1024;

    /// <summary>Whether a run can bypass the memtable; see <see cref="TableRuns"/>.</summary>
    public static bool TakesWhole(StoreState state, SortedRun run) =>
        state.View.Engine == StoreEngine.RocksDb && run.Bytes >= RunBytesMin
        && !Array.Exists(state.Tables, table => table.Touches(run.Range));

    public bool MayFreeze(StoreState state) => state.FrozenCount < options.FrozenMax;

    public bool NeedsNewTable(StoreState state, StoreBatch batch) => IsFull(state) || state.Active.DeletesUnder(batch);

    /// <summary>While a flush is running, large values gather in the active table. A slow disk would otherwise have a
    /// sync for every few of them.</summary>
    public bool FreezesAfterWrite(StoreState state) =>
        IsFull(state) || (state.FrozenCount == 0 && IsWorthFlushing(state));

    public bool IsWorthFlushing(StoreState state) =>
        state.View.Engine == StoreEngine.Sqlite && state.Active.IsWorthFlushing(options.MemtableBytesMax);

    /// <summary>Every flush is a file that RocksDB has to merge, so it gets few large ones, unless a flush leads to
    /// freeing disk space.</summary>
    public TimeSpan AgeMax(StoreState state, bool savesSpace) =>
        state.View.Engine == StoreEngine.RocksDb && !savesSpace && !state.Active.HasDeletedRanges
            ? options.RocksDbMemtableAgeMax ?? options.MemtableAgeMax
            : options.MemtableAgeMax;

    /// <summary>How long a table with many sorted runs waits for the next one. Once a restore or a move has ended,
    /// there is no reason to keep its rows in memory and in the log.</summary>
    /// <returns>Null for any other table.</returns>
    public TimeSpan? WaitForRuns(StoreState state) =>
        state.Active.RunBytes >= options.MemtableBytesMax / BulkFactor ? options.MemtableAgeMax : null;

    /// <summary>Whether the oldest table is worth keeping after its flush. The active table must have a write, because
    /// its flush is what releases the kept one. So an idle store never keeps a table.</summary>
    public bool KeepsOldest(StoreState state) =>
        state.Oldest.Bytes >= Math.Max(options.MemtableBytesMax, 2 * state.Oldest.RunBytes) && !state.Active.IsEmpty;

    private bool IsFull(StoreState state)
    {
        var (runBytes, bytesMax) = (state.Active.RunBytes, options.MemtableBytesMax);
        var writesMax =
            state.View.Engine == StoreEngine.RocksDb ? options.RocksDbMemtableBytesMax ?? bytesMax : bytesMax;
        return ((double)(state.Active.Bytes - runBytes) / writesMax) + ((double)runBytes / BulkFactor / bytesMax) >= 1;
    }
}
