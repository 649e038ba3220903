using System.Text;
using ShardedKv.Core.Failures;
using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Scrubs;
using ShardedKv.Storage.Stores;
using ShardedKv.Storage.Tests.Stores;
using static ShardedKv.Storage.Tests.RocksDb.RocksStores;

namespace ShardedKv.Storage.Tests.RocksDb;

public sealed class RocksDamageTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly StoreModel model = new();
    private readonly Random random = new(1);

    private string StorePath => directory.Of("store.db");

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_flipped_bit_anywhere_in_a_table_or_blob_file_is_found_and_never_read_as_data()
    {
        await MakeAsync();
        string[] files = [.. Directory.GetFiles(StorePath, "*.sst"), .. Directory.GetFiles(StorePath, "*.blob")];
        Assert.Contains(files, file => file.EndsWith(".blob", StringComparison.Ordinal));
        var images = 0;
        foreach (var file in files)
        {
            // The end of a table file holds its filter, its index and its footer.
            var length = (int)new FileInfo(file).Length;
            foreach (var at in new[] { 0, length / 3, length / 2, length - 1_300, length - 900, length - 60, length - 1 })
            {
                var image = directory.Of($"image{images++}.db");
                Copy(StorePath, image);
                Flip(Path.Combine(image, Path.GetFileName(file)), Math.Max(0, at));

                var found = Assert.Throws<StoreException>(() =>
                {
                    using var store = ReplicaStore.Open(image, Options);
                    Assert.Equal(StoreModel.Text(model.Current), TextNow(store));
                    Scrub(store);
                });

                Assert.True(found.Failure == StoreFailure.Corrupt, $"byte {at} of {length}: {found.Message}");
                Assert.Contains("damaged on disk", found.Message, StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public async Task The_scrub_finds_damage_below_a_block_that_is_cached_and_stops_the_store()
    {
        await MakeAsync();
        using var store = ReplicaStore.Open(StorePath, Options);
        using var snapshot = store.Snapshot();
        Assert.All(Enumerable.Range(0, 200), key => Assert.NotNull(StoreModel.Get(snapshot, $"key{key:d3}")));
        Flip(Directory.GetFiles(StorePath, "*.sst").MaxBy(file => new FileInfo(file).Length)!, 2_000);

        var found = Assert.Throws<StoreException>(() => Scrub(store));

        Assert.Equal(StoreFailure.Corrupt, found.Failure);
        Assert.Same(found, store.Failure);
    }

    [Fact]
    public async Task A_damaged_row_among_many_that_are_read_together_is_not_taken_for_absent()
    {
        await MakeAsync();
        Flip(Directory.GetFiles(StorePath, "*.sst").MaxBy(file => new FileInfo(file).Length)!, 6_000);
        using var store = ReplicaStore.Open(StorePath, Options);
        using var snapshot = store.Snapshot();
        List<byte[]> keys = [.. Enumerable.Range(0, 200).Select(key => Encoding.UTF8.GetBytes($"key{key:d3}"))];

        var found = Assert.Throws<StoreException>(() => IReadsManyKeys.Read(snapshot, keys, (_, _) => { }));

        Assert.Equal(StoreFailure.Corrupt, found.Failure);
        Assert.Same(found, store.Failure);
    }

    [Theory]
    [InlineData("*.sst"), InlineData("*.blob"), InlineData("CURRENT"), InlineData("MANIFEST-*"), InlineData("*")]
    public async Task A_store_that_lacks_files_is_damaged_and_does_not_begin_anew(string pattern)
    {
        await MakeAsync();
        Array.ForEach(Directory.GetFiles(StorePath, pattern), File.Delete);

        var refused = Assert.Throws<StoreException>(() =>
        {
            using var store = ReplicaStore.Open(StorePath, Options);
            Scrub(store);
        });

        Assert.True(refused.Failure == StoreFailure.Corrupt, refused.Message);
    }

    [Fact]
    public async Task A_damaged_list_of_files_is_refused_or_gives_an_earlier_flush_whole()
    {
        await MakeAsync();
        var manifest = Directory.GetFiles(StorePath, "MANIFEST-*").Single();
        var length = (int)new FileInfo(manifest).Length;
        for (var at = 3; at < length; at += length / 25)
        {
            var image = directory.Of($"image{at}.db");
            Copy(StorePath, image);
            Flip(Path.Combine(image, Path.GetFileName(manifest)), at);
            try
            {
                using var store = ReplicaStore.Open(image, Options);
                Assert.Equal(StoreModel.Text(model.At(store.Durable)), TextNow(store));
            }
            catch (StoreException refused)
            {
                Assert.True(refused.Failure == StoreFailure.Corrupt, refused.Message);
            }
        }
    }

    [Fact]
    public async Task An_image_of_any_step_of_a_flush_opens_at_the_last_one_that_was_committed()
    {
        var images = new List<(string Path, FlushStep Step, LogPosition Durable)>();
        ReplicaStore? opened = null;
        using (var store = opened = ReplicaStore.Open(StorePath, Options with
        {
            Probe = step =>
            {
                if (step is FlushStep.Taken or FlushStep.Written or FlushStep.Committed)
                {
                    images.Add((directory.Of($"image{images.Count}.db"), step, opened!.Durable));
                    Copy(StorePath, images[^1].Path);
                }
            },
        }))
        {
            for (var flush = 0; flush < 4; flush++)
            {
                store.Write(model.Next(1, ($"key{flush}", "new"), ("same", $"{flush}"), ($"key{flush - 1}", null)));
                await store.FlushAsync().WaitAsync(Patience);
            }
        }

        Assert.Equal(12, images.Count);
        foreach (var (path, step, durable) in images)
        {
            using var store = ReplicaStore.Open(path, Options);
            Assert.Equal(durable.Index.Value + (step == FlushStep.Committed ? 1 : 0), store.Durable.Index.Value);
            Assert.Equal(StoreModel.Text(model.At(store.Durable)), TextNow(store));
        }
    }

    /// <summary>As RocksDB leaves it after a failed sync of its list of files, if the process ends then.</summary>
    [Theory]
    [InlineData(0), InlineData(2), InlineData(11)]
    public void The_files_of_a_flush_that_are_listed_and_were_unlinked_are_put_back(int runs)
    {
        var writer = new ShardWriter(seed: 1);
        using (var written = ReplicaStore.Open(StorePath, Options))
        {
            writer.Write(written, [(99, 0, 10)]);
            var rows = Enumerable.Range(0, 100).Select(row => (row * 10, 20_000));
            writer.Arrive(written, [.. Enumerable.Range(0, runs).Select(shard => (shard, rows))]);
        }

        var newest = Directory.GetFiles(StorePath, "*.sst").Order(StringComparer.Ordinal).Skip(1).ToList();
        Assert.Equal(runs + 1, newest.Count);
        newest.ForEach(file => File.Move(file, FlushFiles.In(StorePath, newest.IndexOf(file))));

        using var store = ReplicaStore.Open(StorePath, Options);

        writer.AssertHolds(store);
    }

    [Fact]
    public async Task A_check_changes_no_file()
    {
        await MakeAsync();
        var replica = Directory.CreateDirectory(directory.Of(Path.Combine("node", "stores", "g1-r1"))).FullName;
        Directory.Move(StorePath, Path.Combine(replica, "store.db"));
        var before = Files();

        var finding = Assert.Single(StoreRepair.Check(directory.Of("node")));

        Assert.Equal((model.Current.Count, null), ((int)finding.Rows, finding.Withdrawn));
        Assert.Equal(before, Files());

        string[] Files() =>
        [
            .. Directory.GetFiles(replica, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
                .Select(file => $"{file} {Convert.ToHexString(File.ReadAllBytes(file))}"),
        ];
    }

    [Theory]
    [InlineData("Corruption: block checksum mismatch: stored = 1, computed = 2 in /d/000007.sst", StoreFailure.Corrupt)]
    [InlineData("IO error: No space left on device: While appending to file: /d/flushing", StoreFailure.DiskFull)]
    [InlineData("IO error: While fdatasync: /d/MANIFEST-000005: Input/output error", StoreFailure.InputOutput)]
    [InlineData("Corruption: IO error: While pread: /d/000007.sst: Input/output error", StoreFailure.InputOutput)]
    [InlineData("Corruption: IO error: While open: /d/000007.sst: Permission denied", StoreFailure.Inaccessible)]
    [InlineData("IO error: While lock file: /d/LOCK: Resource temporarily unavailable", StoreFailure.InUse)]
    internal void Only_damage_counts_as_damage(string text, StoreFailure failure) =>
        Assert.Equal(failure, RocksFailures.Of("/d", text).Failure);

    [Fact]
    public void A_lack_of_descriptors_is_a_shortage_although_RocksDB_calls_it_corruption()
    {
        var failure = RocksFailures.Of("/d", "Corruption: IO error: While open: /d/000007.sst: Too many open files");

        Assert.NotEqual(StoreFailure.Corrupt, failure.Failure);
        Assert.True(ResourceShortage.IsCauseOf(failure));
    }

    private static void Scrub(ReplicaStore store)
    {
        var scrub = new StoreScrub(store, long.MaxValue);
        while (scrub.Step(out _))
        {
        }
    }

    private static void Flip(string path, int at)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var one = new byte[1];
        RandomAccess.Read(file, one, at);
        one[0] ^= 0x10;
        RandomAccess.Write(file, one, at);
    }

    /// <summary>A compacted table file, a blob file, and the file of one more flush.</summary>
    private async Task MakeAsync()
    {
        using var store = ReplicaStore.Open(StorePath, Options);
        store.Write(model.Next(1, [.. Enumerable.Range(0, 200).Select(key => ($"key{key:d3}", (string?)Noise(random, 100)))]));
        store.Write(model.Next(1, ("large", Noise(random, 40_000))));
        await store.FlushAsync().WaitAsync(Patience);
        store.SaveSpace(true);
        await UntilAsync(
            () => Directory.GetFiles(StorePath, "*.blob").Length == 1 && Directory.GetFiles(StorePath, "*.sst").Length == 1,
            () => "the store is not compacted");
        store.SaveSpace(false);
        store.Write(model.Next(1, ("key007", "newer")));
    }
}
