using ShardedKv.Engine.Store;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Stores;
using static ShardedKv.Storage.Tests.RocksDb.RocksStores;

namespace ShardedKv.Storage.Tests.RocksDb;

/// <summary>An idle RocksDB store gives the space of deleted data back.</summary>
public sealed class ReclaimTests : IDisposable
{
    private const int Mebibyte = 1 << 20;

    private readonly TemporaryDirectory directory = new();
    private readonly ShardWriter writer = new(seed: 1);

    private string StorePath => directory.Of("store.db");

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(1_000, false), InlineData(100_000, false), InlineData(1_000, true)]
    public async Task A_shard_that_is_deleted_leaves_the_disk_also_after_a_restart(int valueBytes, bool restarts)
    {
        var store = await FilledAsync(valueBytes, (1, 4), (2, 12));
        using var first = store;
        writer.DeleteShard(store, 1);
        if (restarts)
        {
            store.Dispose();
            store = ReplicaStore.Open(StorePath, Options);
        }

        using var second = store;
        await store.FlushAsync().WaitAsync(Patience);

        await ShrinksAsync(store, 13 * Mebibyte);
    }

    [Theory]
    [InlineData(1_000), InlineData(100_000)]
    public async Task Keys_that_are_deleted_one_by_one_leave_the_disk(int valueBytes)
    {
        using var store = await FilledAsync(valueBytes, (1, 8));
        var rows = 8 * Mebibyte / valueBytes;

        writer.Write(store, [.. Enumerable.Range(0, rows).Where(row => row % 4 > 0).Select(row => (1, row, (int?)null))]);
        await store.FlushAsync().WaitAsync(Patience);

        await ShrinksAsync(store, 3 * Mebibyte);
    }

    [Theory]
    [InlineData(1_000), InlineData(100_000)]
    public async Task On_a_disk_that_is_nearly_full_even_a_few_deleted_keys_make_room(int valueBytes)
    {
        using var store = await FilledAsync(valueBytes, (1, 8));
        store.SaveSpace(true);
        var rows = 8 * Mebibyte / valueBytes;

        writer.Write(store, [.. Enumerable.Range(0, rows).Where(row => row % 8 == 0).Select(row => (1, row, (int?)null))]);
        await store.FlushAsync().WaitAsync(Patience);

        await ShrinksAsync(store, 7.5 * Mebibyte);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task What_a_snapshot_has_kept_leaves_the_disk_after_it(bool savesSpace)
    {
        using var store = ReplicaStore.Open(StorePath, Options with { CutsFilesAtShards = true });
        writer.Write(store, [.. Enumerable.Range(0, 139).Select(row => (row % 64, row, (int?)60_000))]);
        await store.FlushAsync().WaitAsync(Patience);
        store.SaveSpace(savesSpace);
        using (var snapshot = store.Snapshot())
        {
            writer.Write(store, [.. Enumerable.Range(0, 139).Select(row => (row % 64, row, (int?)null))]);
            await store.FlushAsync().WaitAsync(Patience);

            // Time for a compaction that must not come yet.
            await Task.Delay(1_000);
            Assert.Equal(139, snapshot.Scan(StoreKeys.ShardsDataFirst, StoreKeys.End).Count());
        }

        await ShrinksAsync(store, Mebibyte / 2);
    }

    [Fact]
    public async Task Large_values_between_very_many_small_ones_leave_the_disk_with_them()
    {
        using var store = ReplicaStore.Open(StorePath, Options with { MemtableBytesMax = 64 * Mebibyte });
        var rows = Enumerable.Range(0, 12_000).ToList();
        writer.Write(store, [.. rows.Select(row => (1, row, (int?)(row % 700 is 0 or 1 or 512 ? Mebibyte : 10)))]);
        await store.FlushAsync().WaitAsync(Patience);

        writer.Write(store, [.. rows.Select(row => (1, row, (int?)null))]);
        await store.FlushAsync().WaitAsync(Patience);

        await ShrinksAsync(store, Mebibyte / 2);
    }

    [Fact]
    public async Task Large_values_that_are_overwritten_again_and_again_do_not_pile_up()
    {
        using var store = ReplicaStore.Open(StorePath, Options);
        for (var round = 0; round < 200; round++)
        {
            writer.Write(store, [(1, round % 3, Mebibyte), (1, 100 + round, 40_000)]);
        }

        await store.FlushAsync().WaitAsync(Patience);

        await ShrinksAsync(store, 100 * Mebibyte);
    }

    [Fact]
    public async Task Flushes_are_merged_and_the_node_s_cache_stays_within_its_limit()
    {
        var memory = new StoreMemory(64 * Mebibyte, 2 * Mebibyte);
        using var store = ReplicaStore.Open(StorePath, Options with { Memory = memory, MemtableBytesMax = 100_000 });
        for (var row = 0; row < 20_000; row += 100)
        {
            writer.Write(store, [.. Enumerable.Range(row, 100).Select(at => (at % 7, at, (int?)1_000))]);
        }

        await store.FlushAsync().WaitAsync(Patience);
        writer.AssertHolds(store);

        Assert.InRange(store.Status.Flushes, 190, 210);
        Assert.InRange(Directory.GetFiles(StorePath, "*.sst").Length, 1, 2 * RocksOptions.UnmergedFlushesMax);
        Assert.InRange(memory.BlockCacheBytes, Mebibyte, 2.5 * Mebibyte);
        Assert.All(Directory.GetFiles(StorePath, "*.log"), log => Assert.Equal(0, new FileInfo(log).Length));
        store.Dispose();
        Assert.Equal(0, memory.BlockCacheBytes);
    }

    [Fact]
    public async Task A_shard_that_arrives_between_two_others_is_written_once()
    {
        var options = Options with { MemtableBytesMax = 2 * Mebibyte, CutsFilesAtShards = true };
        using var store = ReplicaStore.Open(StorePath, options);
        writer.Write(store, [(1, 0, 100), (3, 0, 100)]);
        await store.FlushAsync().WaitAsync(Patience);
        store.SaveSpace(true);
        await UntilAsync(() => Directory.GetFiles(StorePath, "*.sst").Length > 2, () => "the store is not compacted");
        store.SaveSpace(false);
        var arrived = new HashSet<string>();

        for (var piece = 0; piece < 2 * RocksOptions.FlushesPerCompaction; piece++)
        {
            writer.Arrive(store, (2, Enumerable.Range(piece * 100, 100).Select(row => (row * 10, 20_000))));
            await store.FlushAsync().WaitAsync(Patience);
            arrived.UnionWith(Directory.GetFiles(StorePath, "*.sst").Where(file => new FileInfo(file) is { Exists: true, Length: > Mebibyte }));
        }

        Assert.Equal(2 * RocksOptions.FlushesPerCompaction, arrived.Count(File.Exists));
        Assert.Equal(2 * RocksOptions.FlushesPerCompaction, arrived.Count);
        writer.AssertHolds(store);
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task The_large_values_of_an_upload_or_of_a_shard_that_arrives_are_written_once(bool arrives)
    {
        const int Pieces = RocksOptions.FlushesPerCompaction + 4;
        using var store = ReplicaStore.Open(StorePath, Options);
        var arrived = new HashSet<string>();

        for (var piece = 0; piece < Pieces; piece++)
        {
            var rows = Enumerable.Range(piece * 45, 45).Select(row => row * 10);
            if (arrives)
            {
                writer.Arrive(store, (2, rows.Select(row => (row, 100_000))));
            }
            else
            {
                writer.Write(store, [.. rows.Select(row => (2, row, (int?)100_000))]);
            }

            await store.FlushAsync().WaitAsync(Patience);
            arrived.UnionWith(Directory.GetFiles(StorePath, "*.sst")
                .Where(file => new FileInfo(file) is { Exists: true, Length: > Mebibyte }));
        }

        await UntilAsync(
            () => Directory.GetFiles(StorePath, "*.sst").Length < Pieces + RocksOptions.FlushesPerCompaction,
            () => "the flushes are not merged");
        writer.AssertHolds(store);
        Assert.Empty(Directory.GetFiles(StorePath, "*.blob"));
        Assert.Equal(Pieces, arrived.Count(File.Exists));
    }

    [Theory]
    [InlineData(100, 100, 0, 0, false, null), InlineData(100, 70, 0, 0, false, null)]
    [InlineData(100, 60, 0, 0, false, "Everything"), InlineData(100, 100, 0, 0, true, "Everything")]
    [InlineData(100, 100, 90, 29, false, null), InlineData(100, 100, 90, 31, false, "Blobs")]
    public void A_compaction_is_due_once_a_third_is_waste_or_the_disk_is_nearly_full(
        long peak, long live, long blobs, long garbage, bool savesSpace, string? due)
    {
        var waste = new Waste(KeyRanges.None, peak * Mebibyte, 0);
        var space = new SpaceInUse(live * Mebibyte, blobs * Mebibyte, garbage * Mebibyte);

        Assert.Equal(due, waste.Due(space, savesSpace)?.ToString());
        Assert.Null(waste.Without(Reclaim.Everything, space.LiveBytes).Due(space with { BlobGarbageBytes = 0 }, savesSpace));
    }

    [Fact]
    public void The_deleted_ranges_that_wait_are_bounded()
    {
        StoreRange[] ranges = [.. Enumerable.Range(0, 100).Select(at => new StoreRange([(byte)at, 0], [(byte)at, 1]))];

        var kept = Assert.Single(Waste.None.AfterFlush(ranges, 0, 0, 0, hasDeletions: true).Ranges.All);

        Assert.Equal([0, 0, 99, 1], [.. kept.First, .. kept.End]);
    }

    private async Task<ReplicaStore> FilledAsync(int valueBytes, params (int Shard, int Mebibytes)[] shards)
    {
        var store = ReplicaStore.Open(StorePath, Options);
        foreach (var (shard, mebibytes) in shards)
        {
            writer.Write(
                store, [.. Enumerable.Range(0, mebibytes * Mebibyte / valueBytes).Select(row => (shard, row, (int?)valueBytes))]);
        }

        await store.FlushAsync().WaitAsync(Patience);
        Assert.True(OnDisk() > shards.Sum(shard => shard.Mebibytes) * 0.95 * Mebibyte);
        return store;
    }

    private async Task ShrinksAsync(ReplicaStore store, double bytesMax)
    {
        await UntilAsync(() => OnDisk() <= bytesMax, () => $"the store still takes {OnDisk()} bytes");
        writer.AssertHolds(store);
    }

    private long OnDisk() => BytesOnDisk(StorePath);
}
