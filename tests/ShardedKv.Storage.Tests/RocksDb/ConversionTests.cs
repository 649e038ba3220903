using ShardedKv.Engine.Store;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Stores;
using static ShardedKv.Storage.Tests.RocksDb.RocksStores;

namespace ShardedKv.Storage.Tests.RocksDb;

/// <summary>A SQLite store becomes a RocksDB store while it is written and read.</summary>
public sealed class ConversionTests : IDisposable
{
    private const int RowsPerShard = 3_000;

    private readonly TemporaryDirectory directory = new();

    private string Replica => Directory.CreateDirectory(directory.Of("replica")).FullName;

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3)]
    public async Task Writes_and_deletions_on_both_sides_of_the_copy_arrive_and_the_sizes_are_exact(int seed)
    {
        var writer = new ShardWriter(seed);
        var files = Filled(writer);
        var turns = new Turns(files) { BytesPerSecond = 6 << 20 };
        using (var store = ReplicaStore.Open(files.Store, turns.Options with { MemtableBytesMax = 50_000 }))
        {
            using var before = store.Snapshot();
            var text = Fingerprint(before);
            while (store.Engine == StoreEngine.Sqlite)
            {
                Assert.Null(turns.Failure);
                writer.WriteAtRandom(store, RowsPerShard);
            }

            Assert.True(store.Status.Flushes > 3, "there were flushes during the conversion");
            writer.AssertHolds(store);
            Assert.Equal(text, Fingerprint(before));
            before.Dispose();
            await UntilAsync(() => Entries(Replica).Length == 2, () => string.Join(' ', Entries(Replica)));
        }

        Assert.Equal(["store-converted.db", "store.current"], Entries(Replica));
        using var again = ReplicaStore.Open(ReplicaFiles.Open(First(Replica)).Store, Options);
        writer.AssertHolds(again);
    }

    [Fact]
    public async Task A_crash_at_any_step_leaves_one_whole_store_and_the_next_start_converts_it()
    {
        var writer = new ShardWriter(4);
        var files = Filled(writer);
        var images = new List<string>();
        var converted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using (ReplicaStore.Open(files.Store, new Turns(files).Options with
        {
            Probe = step =>
            {
                if (step is FlushStep.Copied or FlushStep.Converted)
                {
                    images.Add(directory.Of($"image{images.Count}"));
                    Copy(Replica, images[^1]);
                    _ = step == FlushStep.Converted && converted.TrySetResult();
                }
            },
        }))
        {
            await converted.Task.WaitAsync(Patience);
        }

        Assert.True(images.Count > 4, $"{images.Count} images");
        foreach (var image in images)
        {
            var found = ReplicaFiles.Open(First(image));
            Assert.Equal(image == images[^1] ? "store-converted.db" : "store.db", Path.GetFileName(found.Store));
            using var store = ReplicaStore.Open(found.Store, new Turns(found).Options);
            await UntilAsync(() => Entries(image) is ["store-converted.db", "store.current"], () => image);
            writer.AssertHolds(store);
        }
    }

    [Theory]
    [InlineData("room"), InlineData("pointer")]
    public async Task A_conversion_that_fails_leaves_the_store_in_SQLite_and_nothing_else(string lacking)
    {
        var writer = new ShardWriter(5);
        var files = Filled(writer);
        var turns = new Turns(files) { Lacking = lacking };
        using var store = ReplicaStore.Open(files.Store, turns.Options);

        await UntilAsync(() => turns.HasEnded, () => "the conversion has not ended");

        writer.WriteAtRandom(store, RowsPerShard);
        await store.FlushAsync().WaitAsync(Patience);
        Assert.NotNull(turns.Failure);
        Assert.Equal((StoreEngine.Sqlite, null), (store.Engine, store.Failure));
        Assert.Equal(["store.db", "store.db-shm", "store.db-wal"], Entries(Replica));
        writer.AssertHolds(store);
    }

    [Fact]
    public async Task A_snapshot_that_has_replaced_the_store_meanwhile_stays_the_replica_s()
    {
        var files = Filled(new ShardWriter(6));
        var staged = files.Stage(new SnapshotId(7));
        ReplicaStore.Open(staged, Options).Dispose();
        var turns = new Turns(files);
        using var store = ReplicaStore.Open(files.Store, turns.Options with
        {
            Probe = step =>
            {
                if (step == FlushStep.Copied)
                {
                    files.SwitchTo(staged);
                }
            },
        });

        await UntilAsync(() => turns.HasEnded, () => "the conversion has not ended");

        Assert.Equal((staged, StoreEngine.Sqlite), (ReplicaFiles.StoreOf(First(Replica)), store.Engine));
        Assert.DoesNotContain("store-converted.db", Entries(Replica));
    }

    private static string First(string replica) => Path.Combine(replica, "store.db");

    private static string[] Entries(string replica) =>
        [.. Directory.GetFileSystemEntries(replica).Select(entry => Path.GetFileName(entry)).Order(StringComparer.Ordinal)];

    private static (int Rows, long Bytes) Fingerprint(IStoreSnapshot snapshot) => snapshot
        .Scan(StoreKeys.First, StoreKeys.End)
        .Aggregate((Rows: 0, Bytes: 0L), (sum, row) => (sum.Rows + 1, sum.Bytes + row.Value.Length));

    private ReplicaFiles Filled(ShardWriter writer)
    {
        var files = ReplicaFiles.Open(First(Replica));
        using var store = ReplicaStore.Open(files.Store, new OrderedStoreOptions());
        for (var shard = 0; shard < 4; shard++)
        {
            writer.Write(
                store, [.. Enumerable.Range(0, RowsPerShard).Select(row => (shard, row, (int?)(row % 500 == 0 ? 50_000 : 400)))]);
        }

        return files;
    }

    /// <summary>Gives one turn.</summary>
    private sealed class Turns(ReplicaFiles files) : IConversionTurn
    {
        private readonly string from = files.Store;
        private volatile bool hasEnded;
        private bool isSwitched;

        public OrderedStoreOptions Options => RocksStores.Options with { BeginConversion = (_, _) => hasEnded ? null : this };

        public string Path => field ??= files.StageConversion();

        public long BytesPerSecond { get; init; } = long.MaxValue;

        public string? Lacking { get; init; }

        public Exception? Failure { get; private set; }

        public bool HasEnded => hasEnded;

        public void Grow(long bytes)
        {
            if (Lacking == "room" && Directory.Exists(Path + ".tmp"))
            {
                throw new StoreException(StoreFailure.DiskFull, Path, "No room");
            }
        }

        public bool TrySwitch() => isSwitched = Lacking == "pointer" ? throw new IOException() : files.TrySwitch(from, Path);

        public void Failed(Exception cause) => Failure = cause;

        public void Dispose()
        {
            files.Delete(isSwitched ? from : Path);
            hasEnded = true;
        }
    }
}
