using System.Text;
using ShardedKv.Core.Failures;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Scrubs;
using ShardedKv.Storage.Stores;
using ShardedKv.Storage.Tests.Stores;
using static ShardedKv.Storage.Tests.RocksDb.RocksStores;

namespace ShardedKv.Storage.Tests.RocksDb;

/// <summary>A node with many stores closes the databases of the idle ones, and nothing above the stores notices.
/// </summary>
public sealed class IdleDatabaseTests : IDisposable
{
    private const int Mebibyte = 1 << 20;

    private readonly TemporaryDirectory directory = new();
    private readonly StoreModel model = new();
    private StoreMemory memory = Memory(keptOpenMax: 0, Timeout.InfiniteTimeSpan);

    private string StorePath => directory.Of("store.db");

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_closed_database_is_read_without_changing_a_file_and_then_written_again()
    {
        using var store = await OpenWithRowsAsync();
        var bytes = store.Status.FileBytes;
        await CloseAsync();
        var files = Files();

        Assert.Equal(bytes, store.Status.FileBytes);
        Assert.Equal(0, memory.OpenDatabases);
        Assert.Equal(StoreModel.Text(model.Current), TextNow(store));
        Assert.Equal(files, Files());

        await WriteAsync(store, ("a", "changed"), ("large", null));
        await CloseAsync();
        Assert.Equal(StoreModel.Text(model.Current), TextNow(store));
        store.Dispose();
        using var reopened = Open(StorePath);
        Assert.Equal(StoreModel.Text(model.Current), TextNow(reopened));
    }

    [Fact]
    public async Task A_closed_database_reserves_its_descriptors_until_it_is_written_or_disposed_of()
    {
        using var store = await OpenWithRowsAsync();
        var used = Directory.GetFiles(StorePath).Count(file => Path.GetExtension(file) is ".sst" or ".blob" or ".log");

        await CloseAsync();
        Assert.InRange(ReservedDescriptors.Count, used, used + 10);
        TextNow(store);
        Assert.InRange(ReservedDescriptors.Count, used, used + 10);
        await WriteAsync(store, ("a", "changed"));
        Assert.Equal(0, ReservedDescriptors.Count);

        await CloseAsync();
        store.Dispose();
        Assert.Equal(0, ReservedDescriptors.Count);
    }

    [Fact]
    public async Task A_snapshot_keeps_its_rows_through_a_closing_and_later_writes()
    {
        using var store = await OpenWithRowsAsync();
        var before = StoreModel.Text(model.Current);
        using (var snapshot = store.Snapshot())
        {
            await CloseAsync();
            await WriteAsync(store, ("a", "changed"));
            for (var sweep = 0; sweep < 5; sweep++)
            {
                memory.IdleDatabases.CloseUnused();
            }

            Assert.Equal(1, memory.OpenDatabases);
            Assert.Equal(before, StoreModel.Text(snapshot));
        }

        await CloseAsync();
    }

    [Fact]
    public async Task A_database_that_is_read_between_the_sweeps_stays_open()
    {
        using var store = await OpenWithRowsAsync();

        for (var sweep = 0; sweep < 5; sweep++)
        {
            TextNow(store);
            memory.IdleDatabases.CloseUnused();
            Assert.Equal(1, memory.OpenDatabases);
        }
    }

    [Fact]
    public async Task Databases_are_closed_only_while_the_node_has_many()
    {
        memory = Memory(keptOpenMax: 1, TimeSpan.FromMilliseconds(10));
        using var first = await OpenWithRowsAsync();
        Assert.False(memory.IdleDatabases.CloseUnused());

        using var second = Open(directory.Of("second.db"));

        await UntilAsync(() => memory.OpenDatabases == 0, () => "The databases stay open.");
    }

    [Fact]
    public async Task A_read_that_must_not_wait_for_the_disk_does_not_open_the_database()
    {
        using var store = await OpenWithRowsAsync();
        await CloseAsync();

        using var snapshot = store.SnapshotInMemory(int.MaxValue)!;

        Assert.False(snapshot.TryGet("a"u8, out _));
        Assert.True(snapshot.IsIncomplete);
        Assert.Equal(0, memory.OpenDatabases);
    }

    [Fact]
    public async Task A_closed_database_can_be_scrubbed_and_copied()
    {
        using var store = await OpenWithRowsAsync();
        await CloseAsync();
        var scrub = new StoreScrub(store, long.MaxValue);
        while (scrub.Step(out _))
        {
        }

        await CloseAsync();
        var checkpoint = store.CreateCheckpoint(directory.Of("copy"), CancellationToken.None);

        Assert.Equal(model.Current.Count, scrub.Progress.Rows);
        Assert.Equal(model.Applied, checkpoint.Applied);
    }

    [Fact]
    public async Task A_closed_database_frees_space_when_the_disk_fills_up()
    {
        var writer = new ShardWriter(seed: 1);
        using var store = Open(StorePath);
        writer.Write(store, [.. Enumerable.Range(0, 4_000).Select(row => (1, row, (int?)1_000))]);
        await store.FlushAsync().WaitAsync(Patience);
        writer.Write(store, [.. Enumerable.Range(0, 1_000).Select(row => (1, row, (int?)null))]);
        await store.FlushAsync().WaitAsync(Patience);
        await CloseAsync();
        Assert.True(store.Status.FileBytes > 4_000_000);

        store.SaveSpace(true);

        await UntilAsync(() => store.Status.FileBytes < 3_500_000, () => $"It has {store.Status.FileBytes} bytes.");
        writer.AssertHolds(store);
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task A_flush_that_is_lost_while_the_database_is_closed_stops_the_store(bool reads)
    {
        using var store = await OpenWithRowsAsync();
        var list = Directory.GetFiles(StorePath, "MANIFEST-*").Single();
        var length = new FileInfo(list).Length;
        await WriteAsync(store, ("a", "changed"));
        await CloseAsync();
        using (var file = File.OpenWrite(list))
        {
            file.SetLength(length);
        }

        var failure = reads
            ? Assert.Throws<StoreException>(() => TextNow(store))
            : await Assert.ThrowsAsync<StoreException>(() => WriteAsync(store, ("b", "changed")));

        Assert.Equal(StoreFailure.Corrupt, failure.Failure);
        Assert.Contains("was closed at position", store.Failure?.Message);
    }

    [Fact]
    public async Task Readers_see_whole_states_while_the_database_is_closed_and_opened_all_the_time()
    {
        memory = Memory(keptOpenMax: 0, TimeSpan.FromMilliseconds(1));
        var (random, isDone) = (new Random(1), false);
        using var store = Open(StorePath);
        var readers = Enumerable.Range(0, 3).Select(seed => Task.Factory.StartNew(
            () => Read(new Random(seed)), TaskCreationOptions.LongRunning)).ToArray();
        try
        {
            for (var step = 1; step <= 60; step++)
            {
                await WriteAsync(store, ("a", $"{step}"), ("large", $"{step}".PadRight(40_000)));
                if (random.Next(2) == 0)
                {
                    await UntilAsync(() => memory.OpenDatabases == 0, () => "The database stays open.");
                }
            }
        }
        finally
        {
            Volatile.Write(ref isDone, true);
            await Task.WhenAll(readers).WaitAsync(Patience);
        }

        Assert.Null(store.Failure);
        Assert.Equal(StoreModel.Text(model.Current), TextNow(store));

        void Read(Random pauses)
        {
            while (!Volatile.Read(ref isDone))
            {
                using (var snapshot = store.Snapshot())
                {
                    var step = snapshot.Applied.Index.Value is > 0 and var index ? $"{index}" : null;
                    Assert.Equal(step, StoreModel.Get(snapshot, "a"));
                    Thread.Sleep(pauses.Next(20));
                    Assert.Equal(step, StoreModel.Get(snapshot, "large")?.TrimEnd());
                    Assert.All(
                        snapshot.Scan("a"u8.ToArray(), "z"u8.ToArray()),
                        row => Assert.Equal(step, Encoding.UTF8.GetString(row.Value.Span).TrimEnd()));
                }

                Thread.Sleep(pauses.Next(60));
            }
        }
    }

    private static StoreMemory Memory(int keptOpenMax, TimeSpan interval) =>
        new(64 * Mebibyte, 8 * Mebibyte) { IdleDatabases = new IdleDatabases(keptOpenMax, interval) };

    private ReplicaStore Open(string path) => ReplicaStore.Open(path, Options with { Memory = memory });

    private async Task<ReplicaStore> OpenWithRowsAsync()
    {
        var store = Open(StorePath);
        await WriteAsync(store, ("a", "1"), ("b", "2"), ("large", Noise(new Random(1), 100_000)));
        return store;
    }

    private Task WriteAsync(ReplicaStore store, params (string Key, string? Value)[] writes)
    {
        store.Write(model.Next(term: 1, writes));
        return store.FlushAsync().WaitAsync(Patience);
    }

    /// <summary>The flusher tidies up for a moment after a flush, and that counts as a use.</summary>
    private Task CloseAsync() => UntilAsync(
        () => memory.IdleDatabases.CloseUnused() && memory.OpenDatabases == 0, () => "The database stays open.");

    private string[] Files() =>
        [.. Directory.GetFiles(StorePath).Order().Select(file => $"{file} {new FileInfo(file).Length}")];
}
