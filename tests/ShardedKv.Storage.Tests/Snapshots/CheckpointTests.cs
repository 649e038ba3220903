using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.RocksDb;
using ShardedKv.Storage.Snapshots;
using ShardedKv.Storage.Stores;
using ShardedKv.Storage.Tests.RocksDb;

namespace ShardedKv.Storage.Tests.Snapshots;

/// <summary>A RocksDB store is sent as its files, and becomes another store.</summary>
public sealed class CheckpointTests : IDisposable
{
    private const int RowsPerShard = 300;

    private readonly TemporaryDirectory directory = new();
    private readonly ShardWriter writer = new(seed: 1);
    private readonly ReplicaStore source;

    public CheckpointTests()
    {
        source = ReplicaStore.Open(directory.Of("store.db"), RocksStores.Options with { MemtableBytesMax = 256 * 1024 });
        for (var i = 0; i < 200; i++)
        {
            writer.WriteAtRandom(source, RowsPerShard);
        }
    }

    private string SnapshotPath => Path.Combine(directory.Of("snapshots"), "41.chunks");

    private string StagedPath => directory.Of("staged.db");

    public void Dispose()
    {
        source.Dispose();
        directory.Dispose();
    }

    [Fact]
    public void The_copy_has_all_rows_and_sizes_even_if_the_source_is_deleted_first_and_takes_further_writes()
    {
        var applied = source.Applied;
        using var snapshot = Create();
        source.Dispose();
        Directory.Delete(source.Path, recursive: true);

        Stage(snapshot.Manifest, snapshot.Read);

        using var copy = ReplicaStore.Open(StagedPath, RocksStores.Options);
        Assert.Equal((applied, applied), (snapshot.Manifest.Position, copy.Durable));
        writer.AssertHolds(copy);
        Assert.NotEmpty(copy.Scrub(files => files.CheckFiles().ToList()));
        writer.WriteAtRandom(copy, RowsPerShard);
        writer.AssertHolds(copy);
    }

    [Fact]
    public async Task A_checkpoint_between_flushes_and_compactions_has_exactly_the_rows_of_its_position()
    {
        using var stop = new CancellationTokenSource();
        var writing = Task.Run(async () =>
        {
            for (var row = 0; !stop.IsCancellationRequested; row++)
            {
                writer.Write(source, [(7, row * 10, 100)]);
                await source.FlushAsync();
            }
        });
        try
        {
            for (var round = 0; round < 10; round++)
            {
                var before = source.Applied;
                using var snapshot = Create();
                Stage(snapshot.Manifest, snapshot.Read);
                using (var copy = ReplicaStore.Open(StagedPath, RocksStores.Options))
                {
                    using var rows = copy.Snapshot();
                    Assert.True(copy.Durable >= before && copy.Durable == snapshot.Manifest.Position);
                    Assert.Equal(copy.Durable.Index.Value - 200, ShardWriter.CountRows(rows, shard: 7));
                }

                Directory.Delete(StagedPath, recursive: true);
            }
        }
        finally
        {
            await stop.CancelAsync();
            await writing;
        }
    }

    [Fact]
    public async Task A_damaged_file_stops_the_source_and_is_not_offered()
    {
        await source.FlushAsync();
        FlipBitInLargestTable(source.Path);

        var refused = Assert.Throws<StoreException>(Create);

        Assert.Equal((StoreFailure.Corrupt, StoreFailure.Corrupt), (refused.Failure, source.Failure?.Failure));
        Assert.False(Path.Exists(SnapshotPath));
    }

    [Fact]
    public void A_file_that_is_damaged_after_the_checkpoint_is_refused_by_the_receiver()
    {
        using var snapshot = Create();
        var name = FlipBitInLargestTable(SnapshotPath);

        var refused = Assert.Throws<StoreException>(() => Stage(snapshot.Manifest, snapshot.Read));

        Assert.Contains($"{name} of {snapshot.Manifest.Id} fails its checksum", refused.Message);
        Assert.Empty(Directory.GetFileSystemEntries(directory.Path, "staged*"));
    }

    [Fact]
    public void A_chunk_that_is_damaged_on_its_way_changes_nothing()
    {
        using var snapshot = Create();
        using var staging = new CheckpointStaging(snapshot.Manifest, StagedPath, RocksStores.Options);
        for (var chunk = 0; chunk < snapshot.Manifest.Chunks; chunk++)
        {
            var damaged = snapshot.Read(chunk);
            damaged[^1] ^= 1;
            Assert.False(staging.TryAdd(damaged));
            Assert.True(staging.TryAdd(snapshot.Read(chunk)));
        }

        staging.Finish();

        using var copy = ReplicaStore.Open(StagedPath, RocksStores.Options);
        writer.AssertHolds(copy);
    }

    [Fact]
    public void Files_that_are_not_those_of_the_manifest_become_no_store()
    {
        using var snapshot = Create();
        var manifest = snapshot.Manifest;

        Assert.Throws<StoreException>(() => Stage(manifest with { Hash = new string('0', 64) }, snapshot.Read));
        Assert.Throws<StoreException>(() => Stage(manifest with { Position = LogPosition.Zero }, snapshot.Read));

        Assert.Empty(Directory.GetFileSystemEntries(directory.Path, "staged*"));
    }

    [Theory, InlineData("../000001.sst"), InlineData("/CURRENT"), InlineData("LOCK"), InlineData("CURRENT\n"), InlineData("")]
    public void A_name_that_no_checkpoint_has_is_refused(string name)
    {
        var header = CheckpointFileHeader.Of(new DataFile("", 1, 0));
        System.Text.Encoding.ASCII.GetBytes(name).CopyTo(header, 12);

        Assert.Throws<StoreException>(() => CheckpointFileHeader.Read(header, StagedPath));
    }

    [Fact]
    public async Task A_store_whose_files_are_mostly_deleted_data_is_not_sent_as_files()
    {
        writer.Write(source, [.. Enumerable.Range(0, 2_000).Select(row => (7, row, (int?)4_000))]);
        await source.FlushAsync();
        Assert.True(CheckpointSnapshot.Suits(source));
        using var keepsTheFiles = source.Snapshot();

        writer.DeleteShard(source, 7);

        Assert.False(CheckpointSnapshot.Suits(source));
    }

    private static string FlipBitInLargestTable(string folder)
    {
        var file = new DirectoryInfo(folder).GetFiles("*.sst").MaxBy(file => file.Length)!;
        using var bytes = file.Open(FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        bytes.Position = file.Length / 2;
        var one = bytes.ReadByte();
        bytes.Position--;
        bytes.WriteByte((byte)(one ^ 1));
        return file.Name;
    }

    private CheckpointSnapshot Create() => CheckpointSnapshot.Create(
        source, new SnapshotId(41), new GroupId(2), SnapshotPath, SnapshotManifest.ChunkBytesMin, CancellationToken.None);

    private void Stage(SnapshotManifest manifest, Func<int, byte[]> read)
    {
        var received = SnapshotManifest.Decode(manifest.Encode());
        Assert.True(received.IsCheckpoint);
        using var staging = new CheckpointStaging(received, StagedPath, RocksStores.Options);
        for (var chunk = 0; chunk < received.Chunks; chunk++)
        {
            Assert.True(staging.TryAdd(read(chunk)));
        }

        staging.Finish();
    }
}
