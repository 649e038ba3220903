using ShardedKv.Raft;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Sqlite;
using ShardedKv.Storage.Sqlite.Vfs;
using ShardedKv.Storage.Stores;
using SQLitePCL;

namespace ShardedKv.Storage.Tests.Directories;

/// <summary>In which order a staged store becomes durable, gets its name and takes the other's place: a crash in between finds a whole store under
/// each name that there is.</summary>
public sealed class DurableOrderTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly List<string> steps = [];

    public DurableOrderTests() => Durably.Done += Note;

    public void Dispose()
    {
        Durably.Done -= Note;
        directory.Dispose();
    }

    [Fact]
    public void A_load_is_synced_before_it_gets_its_stores_name()
    {
        using var disk = FileFaults.Of(directory.Of("store-7.db.tmp"));
        disk.Answer = operation =>
        {
            steps.Add($"{operation}");
            return 0;
        };
        using var load = StoreBulkLoad.Create(directory.Of("store-7.db"));
        load.Add("key"u8, "value"u8);
        load.Finish(new LogPosition(new LogIndex(1), new Term(1)));

        Assert.Equal(["Write", "Sync", "Renamed store-7.db", "DirectorySynced ."], steps.Where(step => step != "Read").TakeLast(4));
    }

    [Fact]
    public void A_load_that_the_disk_does_not_sync_gets_no_name()
    {
        using var disk = FileFaults.Of(directory.Of("store-7.db.tmp"));
        using var load = StoreBulkLoad.Create(directory.Of("store-7.db"));
        load.Add("key"u8, "value"u8);
        disk.Answer = operation => operation == FileOperation.Sync ? raw.SQLITE_IOERR | (4 << 8) : 0;

        var failed = Assert.Throws<StoreException>(() => load.Finish(new LogPosition(new LogIndex(1), new Term(1))));

        Assert.Equal(StoreFailure.InputOutput, failed.Failure);
        Assert.False(File.Exists(directory.Of("store-7.db")));
    }

    /// <summary>It has an effect on macOS alone, where a plain sync leaves the drive's cache as it is.</summary>
    [Fact]
    public void Syncs_pass_the_drives_cache_where_that_has_to_be_asked_for()
    {
        using var connection = SqliteConnection.Create(directory.Of("store.db"));

        Assert.Equal((1, 1), (connection.Number("PRAGMA fullfsync"), connection.Number("PRAGMA checkpoint_fullfsync")));
    }

    [Fact]
    public void A_staged_store_is_named_in_a_file_that_is_synced_before_it_counts()
    {
        var files = ReplicaFiles.Open(directory.Of("store.db"));
        var staged = files.Stage(new SnapshotId(7));
        using (var load = StoreBulkLoad.Create(staged))
        {
            load.Finish(new LogPosition(new LogIndex(1), new Term(1)));
        }

        steps.Clear();
        files.SwitchTo(staged);

        Assert.Equal(["FileSynced store.current.tmp", "Renamed store.current", "DirectorySynced ."], steps);
    }

    // Other tests run at the same time.
    private void Note(DurableStep step, string path)
    {
        if (path.StartsWith(directory.Path, StringComparison.Ordinal))
        {
            steps.Add($"{step} {Path.GetRelativePath(directory.Path, path)}");
        }
    }
}
