namespace ShardedKv.Storage.Stores;

/// <summary>The library that keeps a store's rows on disk.</summary>
internal enum StoreEngine
{
    Sqlite,
    RocksDb,
}
