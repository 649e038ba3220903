using System.Threading.Channels;
using Akka.Actor;
using Google.Protobuf;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Peers.Wire;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Actors.Tests.Replicas;
using ShardedKv.Engine.Meta;
using ShardedKv.Engine.Snapshots;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Storage.Snapshots;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Tests.Snapshots;

/// <summary>When a RocksDB store is sent as a checkpoint, and when as rows.</summary>
public sealed class SnapshotFormatTests : IAsyncLifetime
{
    private static readonly ReplicaId Leader = new(1);
    private static readonly ReplicaId Follower = new(2);
    private static readonly SnapshotSettings Settings = new() { TriesMax = 60 };

    private readonly ActorSystem _system = ActorSystem.Create("formats", "akka.loglevel = OFF");
    private readonly GroupUnderTest _held = new(options: With(StoreEngine.RocksDb));
    private readonly List<GroupUnderTest> _fetching = [];
    private readonly Channel<StoreEvent> _news = Channel.CreateUnbounded<StoreEvent>();
    private GroupId _group = GroupUnderTest.Group;
    private IActorRef _source = ActorRefs.Nobody;
    private bool? _wasCheckpoint;

    public Task InitializeAsync()
    {
        _held.Put(1, 1, "key", "not flushed yet");
        return Task.CompletedTask;
    }

    public async Task DisposeAsync()
    {
        await _system.Terminate();
        _held.Dispose();
        _fetching.ForEach(group => group.Dispose());
    }

    [Fact]
    public async Task A_node_with_RocksDB_gets_a_checkpoint_which_needs_no_free_space_at_the_source()
    {
        StartSource(new DiskBudget("n1", 256 << 20, _ => 0));

        await AssertInstallsAsync(await MakeAsync(1), StoreEngine.RocksDb);

        Assert.True(_wasCheckpoint);
    }

    [Fact]
    public async Task A_second_checkpoint_follows_one_that_was_fetched()
    {
        StartSource(DiskBudget.Unlimited);
        await AssertInstallsAsync(await MakeAsync(1), StoreEngine.RocksDb);

        await AssertInstallsAsync(await MakeAsync(2), StoreEngine.RocksDb);

        Assert.True(_wasCheckpoint);
    }

    [Fact]
    public async Task A_node_with_SQLite_declines_a_checkpoint_and_gets_rows_the_next_time()
    {
        StartSource(DiskBudget.Unlimited);

        Fetch(await MakeAsync(1), StoreEngine.Sqlite);

        Assert.True(Assert.IsType<StoreEvent.NotInstalled>(await NextAsync()).NeedsRows);
        await AssertInstallsAsync(await MakeAsync(2), StoreEngine.Sqlite);
        Assert.False(_wasCheckpoint);
    }

    [Fact]
    public async Task The_meta_group_sends_rows()
    {
        _group = MetaState.MetaGroup;
        StartSource(DiskBudget.Unlimited);

        await AssertInstallsAsync(await MakeAsync(1), StoreEngine.RocksDb);

        Assert.False(_wasCheckpoint);
    }

    [Fact]
    public async Task Rows_are_sent_when_the_checkpoint_cannot_be_taken()
    {
        StartSource(DiskBudget.Unlimited);
        Directory.CreateDirectory(_held.Store.Files.Snapshot(new SnapshotId(1)));

        await AssertInstallsAsync(await MakeAsync(1), StoreEngine.RocksDb);

        Assert.False(_wasCheckpoint);
    }

    private static OrderedStoreOptions With(StoreEngine engine) =>
        new() { Engine = () => engine, MemtableAgeMax = TimeSpan.FromHours(1) };

    private void StartSource(DiskBudget room)
    {
        Func<HeldStore> hold = _held.Store.HoldLong;
        Func<SnapshotId, string> pathOf = _held.Store.Files.Snapshot;
        _source = Host(Props.Create(() => new SnapshotSource(_group, Leader, hold, pathOf, Settings, room)));
    }

    private async Task<SnapshotReference> MakeAsync(long id)
    {
        _source.Tell(new SnapshotSource.Make(new SnapshotId(id)));
        var made = Assert.IsType<StoreEvent.SnapshotMade>(await NextAsync());
        Assert.Equal(_held.Applied, made.Position);
        return new SnapshotReference(Leader, made.Id, made.Position, Membership.Of([Leader, Follower]));
    }

    private async Task AssertInstallsAsync(SnapshotReference snapshot, StoreEngine engine)
    {
        var group = Fetch(snapshot, engine);
        var staged = Assert.IsType<StoreEvent.Staged>(await NextAsync());
        Assert.IsType<StoreEvent.Swapped>(group.Store.SwapTo(snapshot, staged.Path));
        Assert.Equal("not flushed yet", group.Get("key"));
        Assert.Equal(engine == StoreEngine.RocksDb, group.Store.Status.IsRocksDb);
    }

    private GroupUnderTest Fetch(SnapshotReference snapshot, StoreEngine engine)
    {
        var (options, fetcher) = (With(engine), new TaskCompletionSource<IActorRef>());
        var group = new GroupUnderTest(options: options);
        _fetching.Add(group);
        Func<SendSnapshot, SendSnapshot?> pass = OverTheWire;
        Func<IActorRef> source = () => _source;
        Func<IActorRef> receiver = () => fetcher.Task.Result;
        var wire = _system.ActorOf(Props.Create(() => new FaultyWire(pass, source, receiver)));
        var (wanted, path) = (WantedSnapshot.Of(snapshot), group.Store.Files.Stage(snapshot.Id));
        fetcher.SetResult(Host(Props.Create(
            () => new SnapshotFetcher(_group, Follower, wanted, wire, path, Settings, options, DiskBudget.Unlimited))));
        return group;
    }

    private SendSnapshot? OverTheWire(SendSnapshot sent)
    {
        if (sent.Step is SnapshotStep.Manifest manifest)
        {
            _wasCheckpoint = SnapshotManifest.Decode(manifest.Bytes.Span).IsCheckpoint;
        }

        return SnapshotItemCodec.Read(SnapshotItem.Parser.ParseFrom(SnapshotItemCodec.Write(sent).ToByteArray()));
    }

    private IActorRef Host(Props child)
    {
        var writer = _news.Writer;
        return _system.ActorOf(Props.Create(() => new FakeReplica(writer, child)));
    }

    private async Task<StoreEvent> NextAsync()
    {
        using var patience = new CancellationTokenSource(TestCluster.Patience);
        return await _news.Reader.ReadAsync(patience.Token);
    }
}
