using System.Threading.Channels;
using Akka.Actor;
using ShardedKv.Actors.Messages;
using ShardedKv.Actors.Replicas;
using ShardedKv.Actors.Settings;
using ShardedKv.Actors.Snapshots;
using ShardedKv.Actors.Tests.Replicas;
using ShardedKv.Engine.Snapshots;
using ShardedKv.Raft;
using ShardedKv.Raft.Memberships;
using ShardedKv.Raft.Snapshots;
using ShardedKv.Storage.Snapshots;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Actors.Tests.Snapshots;

/// <summary>A snapshot's way between two replicas, over a wire that loses and damages.</summary>
public sealed class SnapshotFetchTests : IAsyncLifetime
{
    private const long Reserve = 256 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly SnapshotId Id = new(9);
    private static readonly SnapshotSettings Settings = new()
    {
        ChunkBytes = SnapshotManifest.ChunkBytesMin,
        WindowChunks = 4,
        SharedChunks = 0,
        Retry = TimeSpan.FromMilliseconds(100),
        TriesMax = 600,
        DamagedMax = 2,
        NoSpacePause = TimeSpan.FromMilliseconds(500),
    };

    private readonly ActorSystem _system = ActorSystem.Create("snapshots", "akka.loglevel = OFF");
    private readonly GroupUnderTest _held = new();
    private readonly List<GroupUnderTest> _fetching = [];
    private readonly Channel<StoreEvent> _sourceNews = Channel.CreateUnbounded<StoreEvent>();
    private readonly List<SnapshotStep.AskChunks> _asked = [];
    private long _freeBytes = Reserve;
    private DiskBudget _room = null!;
    private IActorRef _source = null!;
    private SnapshotReference _snapshot = null!;

    public async Task InitializeAsync()
    {
        for (var i = 1; i <= 60; i++)
        {
            _held.Put(1, i, $"key{i}", new string((char)('a' + (i % 26)), 2_000));
        }

        await FlushAsync();
        _room = new DiskBudget("n1", Reserve, _ => Interlocked.Read(ref _freeBytes));
        Func<HeldStore> hold = _held.Store.Hold;
        Func<SnapshotId, string> pathOf = _held.Store.Files.Snapshot;
        _source = Host(_sourceNews, Props.Create(() => new SnapshotSource(GroupUnderTest.Group, new ReplicaId(1), hold, pathOf, Settings, _room)));
        _source.Tell(new SnapshotSource.Make(Id));
        var made = Assert.IsType<StoreEvent.SnapshotMade>(await NextAsync(_sourceNews));
        Assert.Equal((Id, _held.Applied), (made.Id, made.Position));
        _snapshot = new SnapshotReference(new ReplicaId(1), Id, made.Position, Membership.Of([new ReplicaId(1), new ReplicaId(2)]));
    }

    public async Task DisposeAsync()
    {
        await _system.Terminate();
        _held.Dispose();
        _fetching.ForEach(group => group.Dispose());
    }

    [Fact]
    public async Task What_is_staged_is_what_the_source_held()
    {
        var (group, news) = Fetch(sent => sent);

        AssertInstalls(group, await NextAsync(news));

        Assert.All(_asked, ask => Assert.InRange(ask.Count, 1, 4));
    }

    [Fact]
    public async Task A_snapshot_without_room_is_refused_and_is_made_after_a_pause_when_there_is_room()
    {
        Interlocked.Exchange(ref _freeBytes, (Reserve / 2) + 50_000);
        var began = TimeProvider.System.GetTimestamp();
        _source.Tell(new SnapshotSource.Make(new SnapshotId(10)));

        var refused = Assert.IsType<StoreEvent.SnapshotNotMade>(await NextAsync(_sourceNews));
        Assert.True(refused.LacksSpace);
        Assert.Matches("n1 .*129 MiB.* g1", refused.Reason);
        Assert.False(File.Exists(_held.Store.Files.Snapshot(refused.Id)));

        Interlocked.Exchange(ref _freeBytes, Reserve);
        _source.Tell(new SnapshotSource.Make(new SnapshotId(11)));
        Assert.IsType<StoreEvent.SnapshotMade>(await NextAsync(_sourceNews));
        Assert.True(TimeProvider.System.GetElapsedTime(began) > Settings.NoSpacePause / 2);
    }

    [Theory, InlineData(0), InlineData(5)]
    public async Task A_fetch_that_runs_out_of_room_fails_and_leaves_nothing(int chunk)
    {
        var (group, news) = Fetch(sent =>
        {
            if (chunk == 0 || (sent.Step as SnapshotStep.Chunk)?.Number == chunk)
            {
                Interlocked.Exchange(ref _freeBytes, Reserve / 2);
            }

            return sent;
        });

        var refused = Assert.IsType<StoreEvent.NotInstalled>(await NextAsync(news));

        Assert.True(refused.LacksSpace);
        Assert.True(_room.RefusesCopies);
        Assert.Contains("to receive a copy of group g1", refused.Reason);
        await AssertNothingStagedAsync(group);
    }

    [Fact]
    public async Task After_the_link_is_lost_midway_it_goes_on_from_the_first_missing_chunk()
    {
        var (lost, retries) = (false, 0);
        var askedSince = new List<int>();
        var (group, news) = Fetch(sent =>
        {
            lost |= sent.Step is SnapshotStep.Chunk { Number: 10 } && retries == 0;
            if (lost && sent.Step is SnapshotStep.AskChunks { First: 10 })
            {
                // The second of these goes over the new link.
                lost = ++retries < 2;
            }

            // What is asked for, and not what comes: on a loaded machine answers to an earlier question that was repeated may come now.
            if (retries == 2 && sent.Step is SnapshotStep.AskChunks ask)
            {
                askedSince.Add(ask.First);
            }

            return lost ? null : sent;
        });

        AssertInstalls(group, await NextAsync(news));

        Assert.Equal(2, retries);
        Assert.Equal(10, askedSince.Min());
    }

    /// <summary>One flipped bit on the way.</summary>
    [Trait("Scenario", "19")]
    [Fact]
    public async Task A_damaged_chunk_is_fetched_again()
    {
        var damaged = 0;
        var (group, news) = Fetch(sent => sent.Step is SnapshotStep.Chunk { Number: 3 } chunk && damaged++ == 0 ? Damage(sent, chunk) : sent);

        AssertInstalls(group, await NextAsync(news));

        // On a slow machine, the timer for retries asks for it once more.
        Assert.True(damaged >= 2);
    }

    [Fact]
    public async Task A_damaged_manifest_is_fetched_again()
    {
        var damaged = 0;
        var (group, news) = Fetch(sent => sent.Step is SnapshotStep.Manifest manifest && damaged++ == 0
            ? sent with { Step = new SnapshotStep.Manifest(Flipped(manifest.Bytes, 20)) }
            : sent);

        AssertInstalls(group, await NextAsync(news));

        // On a slow machine, the timer for retries asks for it once more.
        Assert.True(damaged >= 2);
    }

    /// <summary>The source's own file is damaged.</summary>
    [Trait("Scenario", "19")]
    [Fact]
    public async Task A_chunk_that_is_damaged_every_time_ends_the_fetch_with_a_report_and_leaves_nothing()
    {
        var file = _held.Store.Files.Snapshot(Id);
        using (var bytes = new FileStream(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
        {
            bytes.Position = 5 * (Settings.ChunkBytes + 8) + 100;
            var one = bytes.ReadByte();
            bytes.Position--;
            bytes.WriteByte((byte)(one ^ 0x10));
        }

        var (group, news) = Fetch(sent => sent);

        var failed = Assert.IsType<StoreEvent.NotInstalled>(await NextAsync(news));
        Assert.Equal(Id, failed.Id);
        Assert.Matches("2 chunks.*checksum.*chunk 5", failed.Reason);
        await AssertNothingStagedAsync(group);
    }

    [Fact]
    public async Task A_source_that_drops_the_snapshot_midway_ends_the_fetch()
    {
        var (group, news) = Fetch(sent =>
        {
            if (sent.Step is SnapshotStep.Chunk { Number: 6 })
            {
                _source.Tell(new SnapshotSource.Drop(Id));
            }

            return sent;
        });

        var failed = Assert.IsType<StoreEvent.NotInstalled>(await NextAsync(news));
        Assert.Matches("no longer.*snapshot", failed.Reason);
        await AssertNothingStagedAsync(group);
        Assert.False(File.Exists(_held.Store.Files.Snapshot(Id)));
    }

    [Fact]
    public async Task A_source_that_stays_silent_ends_the_fetch()
    {
        var (_, news) = Fetch(_ => null, settings: Settings with { TriesMax = 3 });

        var failed = Assert.IsType<StoreEvent.NotInstalled>(await NextAsync(news));

        Assert.StartsWith("the source replica did not answer 3 requests", failed.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Another_snapshot_under_the_same_name_is_refused()
    {
        var (_, news) = Fetch(sent => sent, _snapshot with { Position = new LogPosition(new LogIndex(900), new Term(1)) });

        Assert.IsType<StoreEvent.NotInstalled>(await NextAsync(news));
    }

    [Trait("Scenario", "14")]
    [Fact]
    public async Task Two_that_fetch_share_one_file_and_the_source_writes_on()
    {
        var first = Fetch(sent => sent);
        var second = Fetch(sent => sent);
        _held.Put(1, 61, "later", "not in it");

        AssertInstalls(first.Group, await NextAsync(first.News));
        AssertInstalls(second.Group, await NextAsync(second.News));

        Assert.Single(Directory.GetFiles(Path.GetDirectoryName(_held.Store.Files.Snapshot(Id))!));
    }

    private static SendSnapshot Damage(SendSnapshot sent, SnapshotStep.Chunk chunk) =>
        sent with { Step = new SnapshotStep.Chunk(chunk.Number, Flipped(chunk.Record, chunk.Record.Length - 1)) };

    private static byte[] Flipped(ReadOnlyMemory<byte> bytes, int at)
    {
        var flipped = bytes.ToArray();
        flipped[at] ^= 1;
        return flipped;
    }

    private static async Task<StoreEvent> NextAsync(Channel<StoreEvent> news)
    {
        using var patience = new CancellationTokenSource(Patience);
        return await news.Reader.ReadAsync(patience.Token);
    }

    private (GroupUnderTest Group, Channel<StoreEvent> News) Fetch(
        Func<SendSnapshot, SendSnapshot?> fault, SnapshotReference? other = null, SnapshotSettings? settings = null)
    {
        settings ??= Settings;
        var (snapshot, group, news) = (other ?? _snapshot, new GroupUnderTest(), Channel.CreateUnbounded<StoreEvent>());
        _fetching.Add(group);
        var fetcher = new TaskCompletionSource<IActorRef>();
        Func<SendSnapshot, SendSnapshot?> noting = sent =>
        {
            if (sent.Step is SnapshotStep.AskChunks ask)
            {
                _asked.Add(ask);
            }

            return fault(sent);
        };
        Func<IActorRef> source = () => _source;
        Func<IActorRef> receiver = () => fetcher.Task.Result;
        var wire = _system.ActorOf(Props.Create(() => new FaultyWire(noting, source, receiver)));
        var path = group.Store.Files.Stage(Id);
        fetcher.SetResult(Host(news, Props.Create(
            () => new SnapshotFetcher(GroupUnderTest.Group, new ReplicaId(2), WantedSnapshot.Of(snapshot), wire, path, settings, new OrderedStoreOptions(), _room))));
        return (group, news);
    }

    private async Task FlushAsync()
    {
        using var held = _held.Store.Hold();
        await held.Generation.Store.FlushAsync();
    }

    private IActorRef Host(Channel<StoreEvent> news, Props child)
    {
        var writer = news.Writer;
        return _system.ActorOf(Props.Create(() => new FakeReplica(writer, child)));
    }

    private void AssertInstalls(GroupUnderTest group, StoreEvent news)
    {
        var staged = Assert.IsType<StoreEvent.Staged>(news);
        Assert.Equal(new StoreEvent.Swapped(Id), group.Store.SwapTo(_snapshot, staged.Path));
        Assert.Equal(_snapshot.Position, group.Applied);
        for (var i = 1; i <= 60; i++)
        {
            Assert.Equal(_held.Get($"key{i}"), group.Get($"key{i}"));
        }

        Assert.Equal("NotFound", group.Get("later"));
    }

    // The fetch ends after its report.
    private async Task AssertNothingStagedAsync(GroupUnderTest group)
    {
        await _system.Terminate();
        Assert.Empty(Directory.GetFiles(group.Directory, "store-*"));
    }
}
