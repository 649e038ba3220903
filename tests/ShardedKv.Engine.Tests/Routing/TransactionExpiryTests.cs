using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Groups;
using ShardedKv.Engine.Transactions;
using static ShardedKv.Engine.Tests.Routing.BankBench;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>A key whose time passes between a transaction's prepare and its resolve.</summary>
public sealed class TransactionExpiryTests
{
    private static readonly Key Pens = KeysInLockOrder(2)[0];
    private static readonly Key Orders = KeysInLockOrder(2)[1];

    private BankBench _bench = new();

    [Theory, InlineData(false), InlineData(true)]
    public void It_is_present_to_the_operations_if_it_was_present_to_the_comparison(bool restarts)
    {
        PrepareAndLetExpire(new Increment(Pens, -1));
        if (restarts)
        {
            _bench.Group.Reopen();
        }

        Assert.Equal(["999", ""], Texts(Finish()));
        Assert.IsType<NotFound>(_bench.Do(new Get(Pens)));
    }

    [Fact]
    public void An_operation_that_was_possible_at_the_prepare_is_not_refused_afterwards()
    {
        PrepareAndLetExpire(new CompareAndSet(Pens, new IfAbsent(), "none"u8.ToArray()), new Increment(Pens, -1));

        Assert.Equal(["", "999", ""], Texts(Finish()));
    }

    [Fact]
    public void No_reader_sees_it_vanish_before_the_transaction_renews_it()
    {
        PrepareAndLetExpire(new Expire(Pens, null));
        _bench.Do(new Put(Orders, default));

        var session = ReadTier.Session(SessionToken.Empty);
        Assert.IsType<Found>(_bench.Do(new Get(Pens) { Tier = session }));
        Assert.IsType<Found>(_bench.Do(new Get(Pens) { Tier = ReadTier.Eventual }));
        _bench.Ask("lister", new Scan(KeyRange.Only(Pens)) { Tier = session });
        _bench.Run(milliseconds: 100);
        Finish();
        _bench.Run(milliseconds: 100);

        Assert.Equal(Pens, Assert.Single(Assert.IsType<Scanned>(_bench.AnswerTo("lister")).Rows).Key);
    }

    [Fact]
    public void The_leader_logs_no_removal_of_it_until_it_is_unlocked()
    {
        PrepareAndLetExpire(new Get(Pens));
        Assert.Null(_bench.Group.Machine.FindExpired(_bench.Group.Store.Snapshot(), _bench.Group.Now));

        Finish();

        Assert.NotNull(_bench.Group.Machine.FindExpired(_bench.Group.Store.Snapshot(), _bench.Group.Now));
    }

    private void PrepareAndLetExpire(params KvRequest[] operations)
    {
        _bench.Do(new Put(Pens, "1000"u8.ToArray()) { ExpiresAfter = TimeSpan.FromMilliseconds(30) });
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        var guarded = new Transaction([new Compare(Pens, new IfPresent())], [.. operations, new Put(Orders, default)], []);
        _bench.Ask("buyer", guarded);
        _bench.Run(milliseconds: 50);
        Assert.Equal(1, _bench.LockedKeys);
    }

    private KvReply Finish()
    {
        _bench.IsDelayed = _ => false;
        _bench.Settle();
        return _bench.AnswerTo("buyer")!;
    }
}
