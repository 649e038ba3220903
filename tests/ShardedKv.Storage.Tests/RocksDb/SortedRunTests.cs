using ShardedKv.Engine.Integrity;
using ShardedKv.Engine.Store;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Stores;
using static ShardedKv.Storage.Tests.RocksDb.RocksStores;

namespace ShardedKv.Storage.Tests.RocksDb;

/// <summary>The rows of restores and moving shards, which bypass the memtables.</summary>
public sealed class SortedRunTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly ShardWriter writer = new(seed: 1);

    private string StorePath => directory.Of("store.db");

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(1, true), InlineData(2, true), InlineData(3, true), InlineData(4, false)]
    public async Task Every_snapshot_keeps_its_rows_while_runs_and_other_changes_mix(int seed, bool isRocksDb)
    {
        const int RowsPerShard = 3_000;
        var (random, model, checks) = (new Random(seed), new ShardWriter(seed), new Queue<Action>());
        var options = Options with
        {
            Engine = () => isRocksDb ? StoreEngine.RocksDb : StoreEngine.Sqlite,
            MemtableBytesMax = 200_000,
            CutsFilesAtShards = true,
        };
        var wholeRuns = 0;
        using (var store = ReplicaStore.Open(StorePath, options))
        {
            for (var step = 0; step < 250; step++)
            {
                var (shard, row) = (random.Next(4), random.Next(RowsPerShard));
                switch (random.Next(20))
                {
                    case < 10:
                        wholeRuns += model.Arrive(store, RandomPiece(), RandomPiece()).Runs.Length;
                        break;
                    case < 16:
                        model.Write(store, [.. Enumerable.Range(row, 4).Select(at => (shard, at, RandomLength()))]);
                        break;
                    case < 19:
                        model.DeleteShard(store, shard);
                        break;
                    default:
                        await store.FlushAsync().WaitAsync(Patience);
                        break;
                }

                checks.Enqueue(model.Remember(store, RowsPerShard));
                if (checks.Count > 3)
                {
                    checks.Dequeue()();
                }
            }

            checks.ToList().ForEach(check => check());
            model.AssertHolds(store);
        }

        using var reopened = ReplicaStore.Open(StorePath, options);
        model.AssertHolds(reopened);
        AssertHashesAddUp(reopened);
        Assert.True(isRocksDb ? wholeRuns > 30 : wholeRuns == 0, $"{wholeRuns} runs were taken whole");

        int? RandomLength() => random.Next(10) switch { < 4 => null, 4 => 40_000, _ => 50 };

        (int, IEnumerable<(int, int)>) RandomPiece()
        {
            // Wide steps leave room for another run between two rows.
            var (first, stride) = (random.Next(RowsPerShard), random.Next(6) == 0 ? 40 : 1);
            var rows = Enumerable.Range(0, random.Next(1, 40)).Select(place => first + (place * stride));
            return (random.Next(4), rows.Where(row => row % 10 != 9)
                .Select(row => (row, random.Next(30) == 0 ? 40_000 : 1_000)).ToList());
        }
    }

    [Fact]
    public async Task Runs_are_flushed_a_quarter_as_often_as_other_rows()
    {
        using var store = ReplicaStore.Open(StorePath, Options with { MemtableBytesMax = 100_000 });

        for (var row = 0; row < 64; row++)
        {
            Assert.Equal(1, writer.Arrive(store, (1, [(row * 10, 25_000)])).Runs.Length);
        }

        await store.FlushAsync().WaitAsync(Patience);
        Assert.Equal(4, store.Status.Flushes);
    }

    [Fact]
    public async Task Runs_count_as_unflushed_until_they_are_on_the_disk()
    {
        var memory = new StoreMemory(memtableBytesMax: 64 << 20, cacheBytesMax: 1 << 20);
        using var store = ReplicaStore.Open(StorePath, Options with { Memory = memory });

        writer.Arrive(store, (1, Rows(0, 100, 10_000)));
        Assert.InRange(memory.UnflushedBytes, 1_000_000, 1_100_000);

        await store.FlushAsync().WaitAsync(Patience);
        Assert.Equal(0, memory.UnflushedBytes);
    }

    [Fact]
    public async Task The_last_runs_of_a_restore_do_not_wait_for_the_age_of_other_rows()
    {
        using var store = ReplicaStore.Open(StorePath, Options with
        {
            MemtableBytesMax = 1 << 20,
            MemtableAgeMax = TimeSpan.FromMilliseconds(10),
            RocksDbMemtableAgeMax = TimeSpan.FromHours(1),
        });

        writer.Arrive(store, (1, Rows(0, 50, 10_000)));

        using var patience = new CancellationTokenSource(Patience);
        while (store.Status.Flushes == 0)
        {
            await Task.Delay(10, patience.Token);
        }

        writer.AssertHolds(store);
    }

    [Fact]
    public async Task Small_shards_share_one_file()
    {
        using var store = ReplicaStore.Open(StorePath, Options);
        var before = Directory.GetFiles(StorePath, "*.sst").Length;

        writer.Arrive(store, [.. Enumerable.Range(0, 200).Select(shard => (shard, Rows(0, 10, 1_000)))]);
        await store.FlushAsync().WaitAsync(Patience);

        Assert.Equal(before + 2, Directory.GetFiles(StorePath, "*.sst").Length);
        writer.AssertHolds(store);
    }

    [Fact]
    public async Task The_small_files_of_a_shard_that_arrives_slowly_are_merged()
    {
        const int Flushes = 2 * RocksOptions.FlushesPerCompaction;
        using var store = ReplicaStore.Open(StorePath, Options with { CutsFilesAtShards = true });

        for (var flush = 0; flush < Flushes; flush++)
        {
            writer.Arrive(store, (1, Rows(flush * 10, 10, 1_000)));
            await store.FlushAsync().WaitAsync(Patience);
        }

        await UntilAsync(() => Directory.GetFiles(StorePath, "*.sst").Length < Flushes, () => "no files are merged");
        writer.AssertHolds(store);
    }

    [Fact]
    public async Task A_row_of_a_run_that_is_overwritten_and_deleted_before_the_flush_stays_deleted()
    {
        using var store = ReplicaStore.Open(StorePath, Options);
        writer.Arrive(store, (1, Rows(0, 20, 1_000)));

        writer.Write(store, [(1, 50, 10)]);
        writer.Write(store, [(1, 50, null)]);
        await store.FlushAsync().WaitAsync(Patience);

        writer.AssertHolds(store);
    }

    [Fact]
    public async Task A_run_is_found_in_a_range_that_scans_have_learnt_to_skip()
    {
        using var store = ReplicaStore.Open(StorePath, Options);
        var rows = Enumerable.Range(0, 5_000).Select(row => row * 10).ToList();
        writer.Write(store, [.. rows.Select(row => (1, row, (int?)1))]);
        await store.FlushAsync().WaitAsync(Patience);
        writer.Write(store, [.. rows.Skip(1).SkipLast(1).Select(row => (1, row, (int?)null))]);
        await store.FlushAsync().WaitAsync(Patience);
        writer.AssertHolds(store);

        Assert.Equal(1, writer.Arrive(store, (1, Rows(2_000, 20, 1_000))).Runs.Length);

        writer.AssertHolds(store);
        await store.FlushAsync().WaitAsync(Patience);
        writer.AssertHolds(store);
    }

    [Fact]
    public async Task An_image_of_any_step_of_an_installation_has_all_of_it_or_nothing_and_keeps_no_files()
    {
        var images = new List<(string Path, FlushStep Step)>();
        using (var store = ReplicaStore.Open(StorePath, Options with
        {
            Probe = step =>
            {
                if (step is FlushStep.Taken or FlushStep.RunWritten or FlushStep.Written or FlushStep.Committed)
                {
                    images.Add((directory.Of($"image{images.Count}.db"), step));
                    Copy(StorePath, images[^1].Path);
                }
            },
        }))
        {
            WriteInstallation(writer, store);
            await store.FlushAsync().WaitAsync(Patience);
        }

        Assert.Equal(4, images.Count(image => image.Step == FlushStep.RunWritten));
        foreach (var (path, step) in images)
        {
            using var store = ReplicaStore.Open(path, Options);
            Assert.Empty(FlushFiles.Left(path));
            if (step != FlushStep.Committed)
            {
                Assert.Equal("", TextNow(store));
                WriteInstallation(new ShardWriter(seed: 1), store);
                await store.FlushAsync().WaitAsync(Patience);
            }

            writer.AssertHolds(store);
            AssertHashesAddUp(store);
        }
    }

    [Fact]
    public async Task A_file_that_is_damaged_before_its_installation_is_not_installed()
    {
        using (var store = ReplicaStore.Open(StorePath, Options with { Probe = Damage }))
        {
            WriteInstallation(writer, store);
            await Assert.ThrowsAsync<StoreException>(() => store.FlushAsync().WaitAsync(Patience));
        }

        using var reopened = ReplicaStore.Open(StorePath, Options);
        Assert.Equal("", TextNow(reopened));
        Assert.Empty(FlushFiles.Left(StorePath));

        void Damage(FlushStep step)
        {
            if (step == FlushStep.Written)
            {
                using var file = File.OpenHandle(FlushFiles.In(StorePath, 1), access: FileAccess.Write);
                RandomAccess.Write(file, "damaged"u8, 500_000);
            }
        }
    }

    [Fact]
    public async Task An_installation_that_a_full_disk_interrupts_goes_on_when_there_is_room()
    {
        var filesWritten = 0;
        using var store = ReplicaStore.Open(StorePath, Options with
        {
            DiskFullRetryPause = TimeSpan.FromMilliseconds(10),
            Probe = step =>
            {
                if (step == FlushStep.RunWritten && ++filesWritten == 2)
                {
                    throw new StoreException(StoreFailure.DiskFull, StorePath, "No room");
                }
            },
        });
        WriteInstallation(writer, store);

        await Assert.ThrowsAsync<StoreException>(() => store.FlushAsync().WaitAsync(Patience));
        await UntilAsync(() => store.Durable == store.Applied, () => $"{store.Failure}");

        Assert.Equal(6, filesWritten);
        Assert.Empty(FlushFiles.Left(StorePath));
        writer.AssertHolds(store);
    }

    private static IEnumerable<(int Row, int Length)> Rows(int first, int count, int length) =>
        Enumerable.Range(first, count).Select(row => (row * 10, length));

    /// <summary>Two shards get files of their own, and two share one. One has large values, and one is then changed.
    /// </summary>
    private static void WriteInstallation(ShardWriter writer, ReplicaStore store)
    {
        writer.Arrive(store, (1, Rows(0, 100, 12_000)), (2, Rows(0, 100, 12_000)), (3, Rows(0, 10, 1_000)));
        writer.Arrive(store, (4, Rows(0, 30, 40_000)));
        writer.Write(store, [(1, 10, null), (1, 20, 5), (4, 10, 5)]);
    }

    private static void AssertHashesAddUp(ReplicaStore store)
    {
        var recount = StateHashes.BeginRecount();
        using var snapshot = store.Snapshot();
        foreach (var (key, row) in snapshot.Scan(StoreKeys.First, StoreKeys.End))
        {
            recount.Add(key.Span, row.Span);
        }

        Assert.Empty(recount.Differing());
    }
}
