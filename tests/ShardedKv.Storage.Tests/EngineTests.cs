using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Tests;

/// <summary>Tests that run once with each engine, through two nested classes.</summary>
public abstract class EngineTests(bool isRocksDb)
{
    private protected ReplicaStore Open(string path, OrderedStoreOptions options) =>
        ReplicaStore.Open(path, WithEngine(options));

    private protected StoreBulkLoad Load(string path) => StoreBulkLoad.Create(path, WithEngine(new()));

    private protected OrderedStoreOptions WithEngine(OrderedStoreOptions options) =>
        options with { Engine = () => isRocksDb ? StoreEngine.RocksDb : StoreEngine.Sqlite };
}
