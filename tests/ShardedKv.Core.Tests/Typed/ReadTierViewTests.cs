using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Tests.Typed;

/// <summary>Which tier the requests of a view have, and what the typed methods do when writes are refused.</summary>
public sealed class ReadTierViewTests
{
    private static readonly Key K = Key.FromText("k");
    private static readonly ShardMark Written = new(new ShardId(3), new Revision(7));

    private readonly RecordingStore _store = new();

    [Fact]
    public async Task Reads_that_name_no_other_tier_get_the_tier_of_the_view()
    {
        var view = _store.WithReadTier(ReadTier.Eventual).WithPrefix("shop/");

        await view.GetAsync<string>("k");
        await view.CountAsync("k");
        await view.AskAsync(new GetMany([K]));
        await view.AskAsync(new Get(K) { Tier = ReadTier.Lease });
        await view.WithReadTier(ReadTier.Linearizable).GetAsync<string>("k");

        Assert.Equal(
            [ReadTier.Eventual, ReadTier.Eventual, ReadTier.Eventual, ReadTier.Lease, ReadTier.Linearizable],
            _store.Tiers);
    }

    [Fact]
    public async Task Updates_transactions_and_lock_holders_read_the_newest_data()
    {
        var view = _store.WithReadTier(ReadTier.Eventual);

        await view.UpdateAsync<int>("k", number => number + 1);
        await view.GetAndDeleteAsync<int>("k");
        await view.TransactAsync(transaction => transaction.GetAsync<int>("k"));
        var fenced = new KvStore(_store, view.Options with { Fence = new LockToken(K, 1) });
        await fenced.GetAsync<int>("k");
        await fenced.CountAsync("k");

        Assert.Equal(Enumerable.Repeat(ReadTier.Linearizable, 5), _store.Tiers);
    }

    [Fact]
    public async Task A_view_is_ready_only_when_a_leader_answers()
    {
        await _store.WithReadTier(ReadTier.Eventual).WaitUntilReadyAsync();

        Assert.Equal([ReadTier.Linearizable], _store.Tiers);
    }

    [Fact]
    public async Task A_session_covers_what_any_view_made_from_it_has_written()
    {
        var view = _store.WithReadTier(ReadTier.Session(SessionToken.Empty));
        var seen = SessionToken.Empty.With(Written);

        await view.GetAsync<int>("k");
        await view.WithPrefix("shop/").UpdateAsync<int>("k", number => number + 1);
        await view.GetAsync<int>("k");

        Assert.Equal(
            [ReadTier.Session(SessionToken.Empty), ReadTier.Linearizable, ReadTier.Session(seen)], _store.Tiers);
        Assert.Equal(seen, view.SessionToken);
        Assert.Null(_store.WithReadTier(ReadTier.Eventual).SessionToken);
    }

    [Fact]
    public async Task A_session_covers_what_a_watch_has_reported()
    {
        var view = _store.WithReadTier(ReadTier.Session(SessionToken.Empty));
        var seen = SessionToken.Empty.With(Written);
        _store.Reply = new Watched([], seen);

        await view.AskAsync(new Watch(KeyRange.All));

        Assert.Equal(seen, view.SessionToken);
    }

    [Fact]
    public void A_session_without_a_token_is_refused_at_once() =>
        Assert.Throws<ArgumentException>(() => _store.WithReadTier(ReadTier.Session(null!)));

    [Fact]
    public async Task A_large_value_that_is_too_stale_fails_within_the_timeout_of_the_view()
    {
        _store.Reply = new TooStale(null);
        var view = _store.WithReadTier(ReadTier.Session(SessionToken.Empty)).WithTimeout(TimeSpan.FromMilliseconds(50));

        var failure = await Assert.ThrowsAsync<ObjectException>(
            () => view.OpenObjectAsync(K).WaitAsync(TimeSpan.FromSeconds(30)));

        Assert.Equal("Cannot read k: no replica is recent enough", failure.Message);
    }

    [Fact]
    public async Task A_write_or_a_lock_that_the_node_refuses_is_not_retried()
    {
        _store.Reply = new ReadOnly("this node refuses writes") { NodeRefusesWrites = true };

        var put = await Assert.ThrowsAsync<KvUnavailableException>(() => _store.PutAsync("k", 1));
        var acquire = await Assert.ThrowsAsync<LockException>(() => _store.LockAsync(K));

        Assert.Matches("put .*'k'.*refuses writes", put.Message);
        Assert.Equal("The lock cannot be acquired: this node refuses writes", acquire.Message);
        Assert.Equal(2, _store.Requests.Count);
    }

    private sealed class RecordingStore : IKvStore
    {
        public List<KvRequest> Requests { get; } = [];

        public KvReply? Reply { get; set; }

        public IEnumerable<ReadTier> Tiers => Requests.Select(request => request.ReadAt).OfType<ReadTier>();

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            Requests.Add(request);
            return Task.FromResult<KvReply>(Reply ?? request switch
            {
                Scan => new Scanned([], 0, null),
                { IsWrite: true } => new Done(Written.Revision) { Mark = Written },
                _ => new NotFound(),
            });
        }
    }
}
