namespace ShardedKv.Storage.Stores;

/// <param name="Flushes">Memtables written to the file since it was opened.</param>
internal sealed record StoreStatus(long FileBytes, long WalBytes, long Flushes)
{
    internal bool IsRocksDb { get; init; }
}
