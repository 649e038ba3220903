using System.Diagnostics;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Tests.Stores;

/// <summary>A store in a process without memory, and on a disk that is running out of room.</summary>
public abstract class StoreShortageTests(bool isRocksDb) : EngineTests(isRocksDb), IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly TemporaryDirectory directory = new();
    private readonly StoreModel model = new();

    private string FilePath => directory.Of("store.db");

    public void Dispose()
    {
        directory.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task A_write_that_ran_out_of_memory_never_reaches_the_file()
    {
        var isShort = false;
        var options = new OrderedStoreOptions
        {
            AfterAdd = () => _ = isShort ? throw new InsufficientMemoryException() : 0,
        };
        using (var store = Open(FilePath, options))
        {
            store.Write(model.Next(1, ("a", "kept")));
            await store.FlushAsync().WaitAsync(Patience);
            isShort = true;

            var failure = Assert.Throws<StoreException>(() => store.Write(model.Next(1, ("b", "torn"))));

            Assert.IsType<InsufficientMemoryException>(failure.InnerException);
        }

        using var again = Open(FilePath, new OrderedStoreOptions());
        using var snapshot = again.Snapshot();
        Assert.Equal(("kept", null), (StoreModel.Get(snapshot, "a"), StoreModel.Get(snapshot, "b")));
    }

    public sealed class OnRocksDb() : StoreShortageTests(isRocksDb: true);

    public sealed class OnSqlite() : StoreShortageTests(isRocksDb: false)
    {
        [Fact]
        public async Task An_idle_store_that_is_told_to_save_space_gives_back_its_free_pages_and_its_WAL()
        {
            using var store = Open(FilePath, new OrderedStoreOptions());
            var empty = new FileInfo(FilePath).Length;
            store.Write(model.Next(1, ("a", new string('x', 400_000)), ("b", "kept")));
            await store.FlushAsync().WaitAsync(Patience);
            store.Write(model.Next(1, ("a", null)));
            await store.FlushAsync().WaitAsync(Patience);
            Assert.True(Taken() > 400_000);

            store.SaveSpace(true);

            // The first flush has added the table of large values.
            var since = Stopwatch.StartNew();
            while (Taken() > empty + 32_768)
            {
                Assert.True(since.Elapsed < Patience, $"the store still takes {Taken()} bytes");
                await Task.Delay(10);
            }

            using var snapshot = store.Snapshot();
            Assert.Equal("kept", StoreModel.Get(snapshot, "b"));

            long Taken() => new FileInfo(FilePath).Length + new FileInfo(FilePath + "-wal").Length;
        }
    }
}
