using ShardedKv.Core.Configurations;
using ShardedKv.Engine.Nodes;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Storage.Directories;
using ShardedKv.Storage.Stores;
using ShardedKv.Storage.Tests.RocksDb;

namespace ShardedKv.Storage.Tests.Directories;

public sealed class WithdrawnStoreTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    private string First => directory.Of("store.db");

    public void Dispose() => directory.Dispose();

    [Fact]
    public void A_store_is_in_use_until_it_is_marked_and_again_once_it_is_unmarked()
    {
        Assert.Null(WithdrawnStore.ReasonOf(First));

        WithdrawnStore.Mark(First, "its state differs\nat 7");
        Assert.Equal("its state differs at 7", WithdrawnStore.ReasonOf(First));

        WithdrawnStore.Unmark(First);
        Assert.Null(WithdrawnStore.ReasonOf(First));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void A_RocksDB_store_that_an_older_repair_took_for_missing_is_in_use_again(bool isRepaired)
    {
        var (root, replica) = (directory.Of("node"), new ReplicaId(1));
        string first;
        using (var data = DataDirectory.Open(root, new NodeName("n1")))
        {
            data.AddReplica(new HostedReplica(new GroupId(1), replica, Membership.Of([replica])));
            first = data.StorePath(new GroupId(1), replica);
        }

        var files = ReplicaFiles.Open(first);
        var converted = files.StageConversion();
        ReplicaStore.Open(converted, RocksStores.Options).Dispose();
        files.SwitchTo(converted);
        WithdrawnStore.Mark(first, "The replica's store file, store-converted.db, is missing (store 'x', Corrupt)");

        Assert.Null(Assert.Single(StoreRepair.Check(root)).Withdrawn);
        if (isRepaired)
        {
            Assert.Null(Assert.Single(StoreRepair.Run(root)).Withdrawn);
        }
        else
        {
            DataDirectory.Open(root, new NodeName("n1")).Dispose();
        }

        Assert.Null(WithdrawnStore.ReasonOf(first));
    }

    [Fact]
    public void The_first_reason_stays()
    {
        WithdrawnStore.Mark(First, "first");
        WithdrawnStore.Mark(First, "second");

        Assert.Equal("first", WithdrawnStore.ReasonOf(First));
    }

    [Fact]
    public void A_mark_that_cannot_be_read_is_a_mark()
    {
        File.WriteAllText(directory.Of("store.withdrawn"), "");

        Assert.NotNull(WithdrawnStore.ReasonOf(First));
    }

    [Fact]
    public void A_withdrawn_store_stays_until_another_is_in_its_place()
    {
        var files = ReplicaFiles.Open(First);
        var withdrawn = files.Stage(new SnapshotId(9));
        File.WriteAllText(withdrawn, "");
        files.SwitchTo(withdrawn);
        WithdrawnStore.Mark(First, "damage");

        var later = ReplicaFiles.Open(First);
        var staged = later.Stage(new SnapshotId(10));
        File.WriteAllText(staged, "");

        Assert.True(File.Exists(withdrawn));
        later.SwitchTo(staged);
        WithdrawnStore.Unmark(First);
        Assert.Equal(staged, ReplicaFiles.Open(First).Store);
        Assert.False(File.Exists(withdrawn));
    }

    [Theory]
    [InlineData(true), InlineData(false)]
    public void A_withdrawn_store_whose_pointer_is_lost_stays_until_another_is_in_its_place(bool isDeleted)
    {
        var files = ReplicaFiles.Open(First);
        var withdrawn = files.Stage(new SnapshotId(9));
        File.WriteAllText(withdrawn, "");
        files.SwitchTo(withdrawn);
        File.WriteAllText(directory.Of("store.current"), "rubbish");
        if (isDeleted)
        {
            File.Delete(directory.Of("store.current"));
        }

        WithdrawnStore.Mark(First, "damage");

        var later = ReplicaFiles.Open(First);
        Assert.True(File.Exists(withdrawn));

        var staged = later.Stage(new SnapshotId(10));
        File.WriteAllText(staged, "");
        later.SwitchTo(staged);
        WithdrawnStore.Unmark(First);
        Assert.Equal(staged, ReplicaFiles.Open(First).Store);
        Assert.False(File.Exists(withdrawn));
    }

    [Fact]
    public void A_withdrawn_store_whose_pointer_is_damaged_makes_way_for_another()
    {
        File.WriteAllText(directory.Of("store.current"), "rubbish");
        WithdrawnStore.Mark(First, "damage");
        var files = ReplicaFiles.Open(First);
        var staged = files.Stage(new SnapshotId(9));
        File.WriteAllText(staged, "");

        files.SwitchTo(staged);
        WithdrawnStore.Unmark(First);

        Assert.Equal(staged, ReplicaFiles.Open(First).Store);
    }
}
