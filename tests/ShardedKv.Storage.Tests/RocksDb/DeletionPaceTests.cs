using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Stores;
using static ShardedKv.Storage.Tests.RocksDb.RocksStores;

namespace ShardedKv.Storage.Tests.RocksDb;

/// <summary>A large store deletes its obsolete files one at a time.</summary>
public sealed class DeletionPaceTests : IDisposable
{
    private const long Mebibyte = 1 << 20;
    private const long Plenty = 1L << 40;

    private readonly TemporaryDirectory directory = new();
    private readonly ShardWriter writer = new(seed: 1);

    private string StorePath => directory.Of("store.db");

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(0, 0, 2048, 64), InlineData(64, 900, 2048, 64), InlineData(64, 3000, 2048, 200)]
    [InlineData(200, 100, 2048, 200), InlineData(200, 0, 2048, 64), InlineData(200, 3000, 2047, 0)]
    public void The_rate_rises_with_the_backlog_and_there_is_none_on_a_disk_that_fills_up(
        long present, long waiting, long free, long next) =>
        Assert.Equal(next * Mebibyte, DeletionPace.NextRate(present * Mebibyte, waiting * Mebibyte, free * Mebibyte));

    [Theory]
    [InlineData(Plenty, false), InlineData(Plenty, true), InlineData(DeletionPace.FreeBytesMin - 1, false)]
    public async Task The_files_of_a_deleted_shard_wait_their_turn_only_while_there_is_room_and_all_go(
        long freeBytes, bool restarts)
    {
        var options = Options with { FreeBytes = _ => freeBytes };
        using var first = ReplicaStore.Open(StorePath, options);
        for (var row = 0; row < 4_000; row += 400)
        {
            writer.Write(first, [.. Enumerable.Range(row, 400).Select(at => (1, at, (int?)20_000))]);
        }

        await first.FlushAsync().WaitAsync(Patience);
        using var watcher = new FileSystemWatcher(StorePath, "0*.trash");
        var waited = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        watcher.Renamed += (_, _) => waited.TrySetResult();
        watcher.Created += (_, _) => waited.TrySetResult();
        watcher.EnableRaisingEvents = true;

        writer.DeleteShard(first, 1);
        await first.FlushAsync().WaitAsync(Patience);
        await (freeBytes == Plenty ? waited.Task.WaitAsync(Patience) : Task.CompletedTask);
        if (restarts)
        {
            first.Dispose();
        }

        using var store = restarts ? ReplicaStore.Open(StorePath, options) : first;
        await UntilAsync(() => OnDisk() < Mebibyte, () => $"the store still takes {OnDisk()} bytes");
        Assert.Equal(freeBytes == Plenty, waited.Task.IsCompleted);
        writer.AssertHolds(store);
    }

    private long OnDisk() => BytesOnDisk(StorePath);
}
