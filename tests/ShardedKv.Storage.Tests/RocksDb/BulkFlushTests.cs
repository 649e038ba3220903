using ShardedKv.Core.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Stores;
using static ShardedKv.Storage.Tests.RocksDb.RocksStores;

namespace ShardedKv.Storage.Tests.RocksDb;

public sealed class BulkFlushTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(false, 16), InlineData(true, 4)]
    public async Task The_rows_of_a_moving_shard_are_flushed_a_quarter_as_often(bool isBulk, int flushes)
    {
        using var store = ReplicaStore.Open(directory.Of("store.db"), Options with { MemtableBytesMax = 100_000 });

        for (var index = 1; index <= 64; index++)
        {
            var batch = new StoreBatch(new LogPosition(new LogIndex(index), new Term(1))) { IsBulk = isBulk };
            batch.Put([(byte)index], new byte[25_000]);
            store.Write(batch);
        }

        await store.FlushAsync().WaitAsync(Patience);
        Assert.Equal(flushes, store.Status.Flushes);
    }
}
