using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Stores;
using static ShardedKv.Storage.Tests.RocksDb.RocksStores;

namespace ShardedKv.Storage.Tests.RocksDb;

public sealed class KeptSizeTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(1), InlineData(2)]
    public void The_sizes_of_shards_are_exact_before_and_after_flushes_restarts_and_a_bulk_load(int seed)
    {
        var writer = new ShardWriter(seed);
        var options = Options with { MemtableBytesMax = 100_000 };
        for (var driver = 0; driver < 3; driver++)
        {
            using var store = ReplicaStore.Open(directory.Of("store.db"), options);
            for (var step = 0; step < 100; step++)
            {
                writer.WriteAtRandom(store, rowsPerShard: 60);
                writer.AssertHolds(store);
            }
        }

        using (var store = ReplicaStore.Open(directory.Of("store.db"), options))
        using (var snapshot = store.Snapshot())
        using (var load = StoreBulkLoad.Create(directory.Of("copy.db"), options))
        {
            foreach (var (key, value) in snapshot.Scan(StoreKeys.First, StoreKeys.End))
            {
                load.Add(key.Span, value.Span);
            }

            load.Finish(snapshot.Applied);
        }

        using var copy = ReplicaStore.Open(directory.Of("copy.db"), options);
        writer.AssertHolds(copy);
    }

    [Fact]
    public async Task The_size_of_any_range_is_estimated_whether_or_not_its_rows_compress()
    {
        using var store = ReplicaStore.Open(directory.Of("store.db"), Options);
        var batch = new StoreBatch(new LogPosition(new LogIndex(1), new Term(1)));
        for (var row = 0; row < 40_000; row++)
        {
            var value = new byte[96];
            Random.Shared.NextBytes(row < 20_000 ? value : []);
            batch.Put([(byte)(row < 20_000 ? 1 : 2), 0, (byte)(row >> 8), (byte)row], value);
        }

        store.Write(batch);
        await store.FlushAsync().WaitAsync(Patience);

        Assert.InRange(store.ApproximateSize(new byte[] { 1 }, new byte[] { 2 }).Bytes, 1_800_000, 2_200_000);
        Assert.InRange(store.ApproximateSize(new byte[] { 2 }, new byte[] { 3 }).Bytes, 1_800_000, 2_200_000);
        Assert.Equal(new RangeSize(256, 25_600), store.ApproximateSize(new byte[] { 1, 0, 1 }, new byte[] { 1, 0, 2 }));
    }

    [Fact]
    public async Task Entries_that_write_nothing_still_bring_a_flush_so_that_the_log_can_shrink()
    {
        using var store = ReplicaStore.Open(directory.Of("store.db"), Options with { MemtableBytesMax = 100_000 });

        store.Write(new StoreBatch(new LogPosition(new LogIndex(1), new Term(1))) { EntryBytes = 100_000 });

        await UntilAsync(() => store.Durable == store.Applied, () => "nothing was flushed");
    }
}
