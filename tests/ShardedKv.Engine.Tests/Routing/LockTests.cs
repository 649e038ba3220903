using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Tests.Groups;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Locks by way of a region: who gets them, when, and what becomes of those who had them.</summary>
public sealed class LockTests
{
    private static readonly Key Name = Key.FromText("nightly");
    private static readonly TimeSpan Ten = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(5);

    private readonly WatchBench _bench = new();

    [Fact]
    public void A_released_lock_goes_to_the_next_in_the_order_of_arrival_at_once()
    {
        var tokens = new List<long> { Held("a").Token.Number };
        foreach (var client in new[] { "b", "c", "d" })
        {
            _bench.Ask(client, Acquire(client), Long);
        }

        // Longer than a place lasts by itself.
        for (var i = 0; i < 8; i++)
        {
            _bench.Pass(TimeSpan.FromSeconds(5));
            Assert.IsType<LockHeld>(_bench.Do(new RenewLock(Name, Holder("a"), Ten)));
        }

        foreach (var (client, next) in new[] { ("a", "b"), ("b", "c"), ("c", "d") })
        {
            Assert.Null(_bench.AnswerTo(next));
            Assert.IsType<LockReleased>(_bench.Do(new ReleaseLock(Name, Holder(client))));
            tokens.Add(Assert.IsType<LockHeld>(_bench.AnswerTo(next)).Token.Number);
        }

        Assert.Equal(tokens.Distinct().Order(), tokens);
        Assert.IsType<LockReleased>(_bench.Do(new ReleaseLock(Name, Holder("d"))));
        Assert.IsType<NotFound>(_bench.Do(new GetLock(Name)));
        Assert.True(Held("a").Token.Number > tokens[^1], "a lock that was forgotten goes on counting");
    }

    [Fact]
    public void A_lock_that_is_not_renewed_passes_on_when_its_time_is_over_and_never_before()
    {
        Held("a");
        _bench.Ask("b", Acquire("b"), Long);
        _bench.Pass(TimeSpan.FromSeconds(9));
        Assert.Null(_bench.AnswerTo("b"));

        _bench.Pass(TimeSpan.FromSeconds(1.5));

        Assert.IsType<LockHeld>(_bench.AnswerTo("b"));
        Assert.IsType<LockLost>(_bench.Do(new RenewLock(Name, Holder("a"), Ten)));
        Assert.IsType<LockLost>(_bench.Do(new ReleaseLock(Name, Holder("a"))));
        Assert.Equal(1, Assert.IsType<LockTaken>(_bench.Do(new GetLock(Name))).Ahead);
    }

    [Fact]
    public void Who_does_not_wait_any_more_keeps_nobody_waiting()
    {
        Held("a");
        _bench.Ask("gone", Acquire("gone"), TimeSpan.FromSeconds(1));
        _bench.Ask("b", Acquire("b"), Long);
        _bench.Pass(TimeSpan.FromSeconds(1.5));
        Assert.Equal(1, Assert.IsType<LockTaken>(_bench.AnswerTo("gone")).Ahead);
        Assert.Equal(3, Assert.IsType<LockTaken>(_bench.Do(Acquire("c") with { Waits = false })).Ahead);

        for (var i = 0; i < 4; i++)
        {
            _bench.Pass(TimeSpan.FromSeconds(5));
            _bench.Do(new RenewLock(Name, Holder("a"), Ten));
        }

        _bench.Do(new ReleaseLock(Name, Holder("a")));
        Assert.IsType<LockHeld>(_bench.AnswerTo("b"));
    }

    /// <summary>The lock lies in one shard, and what it protects in each of them in turn.</summary>
    [Trait("Scenario", "40")]
    [Theory]
    [InlineData(false), InlineData(true)]
    public void A_late_request_of_an_earlier_holder_is_refused_once_the_next_one_has_read_or_written(bool reads)
    {
        foreach (var key in BankBench.KeysOfShards(8))
        {
            var early = Held("a").Token;
            Assert.IsType<Done>(_bench.Do(new Put(key, "a"u8.ToArray()) { Holding = early }));
            _bench.Pass(TimeSpan.FromSeconds(11));
            var late = Held("b").Token;

            Assert.IsAssignableFrom<KvReply>(_bench.Do(reads ? new Get(key) { Holding = late } : new Put(key, "a"u8.ToArray()) { Holding = late }));

            foreach (var request in new KvRequest[]
            {
                new Get(key) { Holding = early },
                new Put(key, "late"u8.ToArray()) { Holding = early },
                new Batch([new Put(key, "late"u8.ToArray())]) { Holding = early },
                new Transaction([], [new Put(key, "late"u8.ToArray()), new Put(Name, "late"u8.ToArray())], []) { Holding = early },
            })
            {
                Assert.Equal(RejectReason.LockLost, Assert.IsType<Rejected>(_bench.Do(request)).Reason);
            }

            Assert.Equal("a"u8.ToArray(), Assert.IsType<Found>(_bench.Do(new Get(key) { Holding = late })).Value.ToArray());
            Assert.IsType<NotFound>(_bench.Do(new Get(Name)));
            _bench.Do(new ReleaseLock(Name, Holder("b")));
        }
    }

    [Fact]
    public void What_a_shard_remembers_of_other_shards_locks_is_forgotten_after_a_day()
    {
        var token = Held("a").Token;
        foreach (var key in BankBench.KeysOfShards(8))
        {
            _bench.Do(new Put(key, default) { Holding = token });
        }

        _bench.Do(new ReleaseLock(Name, Holder("a")));
        Assert.NotNull(_bench.Group.Machine.FirstExpiry);
        _bench.Group.Now = _bench.Group.Now.After((long)TimeSpan.FromDays(1).TotalMilliseconds);
        _bench.Pass(TimeSpan.FromSeconds(1));
        Assert.Null(_bench.Group.Machine.FirstExpiry);
    }

    [Fact]
    public void Who_watches_all_keys_misses_none_when_locks_are_given()
    {
        SessionToken? from = null;
        _bench.Read(KeyRange.All, ref from);

        Held("a");
        _bench.Do(new Put(Name, "1"u8.ToArray()));
        _bench.Do(new ReleaseLock(Name, Holder("a")));
        Held("b");
        _bench.Do(new Put(Name, "2"u8.ToArray()));

        Assert.Equal(["nightly=1", "nightly=2"], _bench.Read(KeyRange.All, ref from).Select(change => change[..9]));
    }

    [Fact]
    public void Requests_that_make_no_sense_are_refused_at_the_door()
    {
        var token = Held("a").Token;
        foreach (var request in new KvRequest[]
        {
            new AcquireLock(Name, default, Ten),
            new AcquireLock(Name, Holder("b"), TimeSpan.Zero),
            new AcquireLock(Name, Holder("b"), TimeSpan.FromDays(40_000)),
            new RenewLock(Name, Holder("a"), Ten) { Holding = token },
            new Scan(KeyRange.All) { Holding = token },
            new GetMany([Name]) { Holding = token },
            new Batch([new Get(Name) { Holding = token }]),
            new Batch([new AcquireLock(Name, Holder("b"), Ten)]),
        })
        {
            Assert.IsType<Rejected>(new WatchBench { IsEmbedded = true }.Do(request));
        }
    }

    [Fact]
    public void A_token_is_read_back_from_its_text_whatever_the_locks_name()
    {
        foreach (var name in new[] { "backup", "a/b:c", "größe @ 100 %", "\0\n\"" })
        {
            var token = new LockToken(Key.FromText(name), 17);
            Assert.True(LockToken.TryParse(token.ToString(), out var read));
            Assert.Equal(token, read);
            Assert.DoesNotContain(token.ToString(), letter => letter is <= ' ' or > '~');
        }

        Assert.Equal("17@backup", new LockToken(Key.FromText("backup"), 17).ToString());
        Assert.All(["", "@a", "17", "17@", "-1@a", "0@a", "x@a", "1@%4", "1@%zz", null], text => Assert.False(LockToken.TryParse(text, out _)));
    }

    private static LockHolder Holder(string name) => LockHolder.FromText(name);

    private static AcquireLock Acquire(string client) => new(Name, Holder(client), Ten);

    private LockHeld Held(string client) => Assert.IsType<LockHeld>(_bench.Do(Acquire(client)));
}
