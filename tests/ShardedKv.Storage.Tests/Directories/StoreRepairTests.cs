using System.Text;
using ShardedKv.Core.Configurations;
using ShardedKv.Raft;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.Tests.Directories;

public abstract class StoreRepairTests(bool isRocksDb) : EngineTests(isRocksDb), IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose()
    {
        directory.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public void Sound_stores_stay_in_use_and_a_damaged_one_is_withdrawn()
    {
        var (sound, damaged) = (Make("g1-r2"), Make("g2-r5"));
        FlipBit(damaged);

        var findings = StoreRepair.Run(directory.Path).ToList();

        Assert.Equal(["g1-r2", "g2-r5"], findings.Select(f => f.Replica));
        Assert.Equal((200, null), (findings[0].Rows, findings[0].Withdrawn));
        Assert.NotNull(findings[1].Withdrawn);
        Assert.Null(WithdrawnStore.ReasonOf(sound));
        Assert.Equal(findings[1].Withdrawn, WithdrawnStore.ReasonOf(damaged));
    }

    [Fact]
    public void A_store_that_is_withdrawn_already_keeps_its_reason()
    {
        WithdrawnStore.Mark(Make("g1-r2"), "its state differs");

        Assert.Equal("its state differs", Assert.Single(StoreRepair.Run(directory.Path)).Withdrawn);
    }

    [Fact]
    public void A_withdrawn_store_is_used_again_once_its_files_are_intact()
    {
        var store = Make("g1-r1");
        FlipBit(store);
        var reason = Assert.Single(StoreRepair.Run(directory.Path)).Withdrawn;
        Assert.NotNull(reason);
        Assert.Equal(reason, Assert.Single(StoreRepair.Run(directory.Path)).Withdrawn);

        FlipBit(store);

        var soundAgain = new StoreFinding("g1-r1", 200, null) { IsSoundAgain = true };
        Assert.Equal(soundAgain, Assert.Single(StoreRepair.Check(directory.Path)));
        Assert.Equal(reason, WithdrawnStore.ReasonOf(store));
        Assert.Equal(soundAgain, Assert.Single(StoreRepair.Run(directory.Path)));
        Assert.Null(WithdrawnStore.ReasonOf(store));
    }

    [Fact]
    public void A_withdrawn_store_that_was_deleted_is_not_taken_for_an_empty_one()
    {
        var store = Make("g1-r1");
        FlipBit(store);
        var reason = Assert.Single(StoreRepair.Run(directory.Path)).Withdrawn;

        Directory.GetFileSystemEntries(Path.GetDirectoryName(store)!, "store.db*").ToList().ForEach(StorePaths.Delete);

        Assert.NotNull(reason);
        Assert.Equal(reason, Assert.Single(StoreRepair.Run(directory.Path)).Withdrawn);
    }

    [Fact]
    public void A_node_that_runs_keeps_its_stores()
    {
        using var running = DataDirectory.Open(directory.Path, new NodeName("n1"));

        Assert.Throws<DataDirectoryException>(() => StoreRepair.Run(directory.Path).ToList());
    }

    private static void FlipBit(string store)
    {
        var rows = File.Exists(store) ? store : Directory.GetFiles(store, "*.sst").MaxBy(f => new FileInfo(f).Length)!;
        var bytes = File.ReadAllBytes(rows);
        bytes[^2000] ^= 1;
        File.WriteAllBytes(rows, bytes);
    }

    private string Make(string replica)
    {
        var path = directory.Of(Path.Combine("stores", replica, "store.db"));
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        using var load = Load(path);
        for (var i = 0; i < 200; i++)
        {
            load.Add([2, .. Encoding.UTF8.GetBytes($"key{i:d4}")], Encoding.UTF8.GetBytes(new string('v', 100)));
        }

        load.Finish(new LogPosition(new LogIndex(7), new Term(1)));
        return path;
    }

    public sealed class OnRocksDb() : StoreRepairTests(isRocksDb: true);

    public sealed class OnSqlite() : StoreRepairTests(isRocksDb: false);
}
