using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Formats;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Sessions;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Tests.Replicas;

/// <summary>A leader holds the requests for keys that it has just had locked, until it has them unlocked.</summary>
public sealed class LoggedLocksTests
{
    private static readonly Key Hot = Key.FromText("hot");
    private static readonly Key Other = Key.FromText("other");
    private static readonly LogIndex Entry = new(7);

    private readonly List<string> _passed = [];
    private readonly LockedWrites<string> _writes;
    private readonly LockedReads<string> _reads;
    private long _now;

    public LoggedLocksTests()
    {
        var locks = new LoggedLocks<string>();
        _writes = new(locks, (origin, _) => _passed.Add(origin), (origin, _) => Assert.Fail($"{origin} is refused"))
        {
            HoldsAtOnce = true,
        };
        _reads = new(locks, (origin, _) => _passed.Add(origin));
        Write("holder", Prepare(Hot));
        _passed.Clear();
    }

    [Fact]
    public void Writes_follow_the_resolve_in_their_order_until_one_locks_the_key_again()
    {
        Write("put", new Increment(Hot));
        Write("next holder", Prepare(Hot));
        Write("last", new Increment(Hot));
        Write("elsewhere", new Increment(Other));

        Write("resolve", Resolve(Hot));

        Assert.Equal(["elsewhere", "resolve", "put", "next holder"], _passed);
    }

    [Fact]
    public void A_step_whose_sender_does_not_wait_is_not_held()
    {
        Write("hasty", Prepare(Hot) with { GivesUp = true });

        Assert.Equal(["hasty"], _passed);
    }

    [Fact]
    public void A_read_waits_until_the_resolve_is_applied_but_not_for_the_next_holder()
    {
        Read("get", new Get(Hot));
        Read("eventual", new Get(Hot) { Tier = ReadTier.Eventual });
        Write("resolve", Resolve(Hot));
        Write("next holder", Prepare(Hot));
        _writes.Committed(["resolve", "next holder"], Entry);
        _reads.Release();
        Assert.Equal(["eventual", "resolve", "next holder"], _passed);

        _writes.Applied(Entry, new MonotonicTime(_now));
        _reads.Release();

        Assert.Equal("get", _passed[^1]);
    }

    [Fact]
    public void A_listing_waits_only_when_the_store_has_refused_it()
    {
        var scan = new ScanShard(new Scan(KeyRange.Prefix("h")), new RoutingRange(0, 1L << 32), 1024);

        Read("first", scan);
        Read("retry", new RetriedRead(scan, new LogTime(1)));

        Assert.Equal(["first"], _passed);
    }

    [Fact]
    public void Nothing_waits_long_for_a_resolve_that_does_not_come()
    {
        Write("put", new Increment(Hot));
        Read("get", new Get(Hot));

        _writes.Tick(new MonotonicTime(_now += 100));
        _reads.Release();
        Write("later", new Increment(Hot));

        Assert.Equal(["put", "get", "later"], _passed);
    }

    [Fact]
    public void A_prepare_that_was_refused_holds_up_nothing()
    {
        _writes.Refused("holder", new MonotonicTime(_now));

        Write("put", new Increment(Hot));

        Assert.Equal(["put"], _passed);
    }

    private static TransactionStep Prepare(Key key) =>
        new(key, StepKind.Prepare, Guid.NewGuid()) { Then = [new Increment(key)], Keys = [Other] };

    private static TransactionStep Resolve(Key key) =>
        new(key, StepKind.Resolve, Guid.NewGuid()) { Decision = Decision.Then, Keys = [key] };

    private void Read(string origin, KvRequest read) => _reads.Read(origin, read, KeyHashing.Tag);

    private void Write(string origin, KvWrite write)
    {
        var stamp = new SessionStamp(new SessionId(Guid.NewGuid()), new LogTime(1), 1, 0);
        _writes.Write(origin, CommandCodec.Encode(new Command(stamp, write)), new MonotonicTime(_now));
    }
}
