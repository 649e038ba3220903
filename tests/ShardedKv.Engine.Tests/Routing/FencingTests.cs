using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using static ShardedKv.Engine.Tests.Routing.BankBench;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>A shard confirms a fencing token with the lock's shard before it believes it.</summary>
public sealed class FencingTests
{
    private static readonly Key[] Keys = KeysInLockOrder(3);
    private static readonly Key Name = Keys[0];
    private static readonly Key Report = Keys[1];
    private static readonly LockHolder Holder = LockHolder.FromText("job");

    private BankBench _bench = new();

    [Theory, InlineData(false), InlineData(true)]
    public void A_token_that_was_never_issued_changes_nothing_and_does_not_shut_out_the_holder(bool hasWritten)
    {
        var token = Acquire();
        var forged = token with { Number = 99 };
        _bench.Do(new Put(Report, "holder's"u8.ToArray()) { Holding = hasWritten ? token : null });

        foreach (var request in new KvRequest[]
        {
            new Get(Report) { Holding = forged },
            new Put(Report, default) { Holding = forged },
            new Delete(Report) { Holding = forged, Id = RequestId.FromText("delete") },
            new Batch([new Delete(Report)]) { Holding = forged },
            new Transaction([], [new Delete(Report), new Delete(Keys[2])], []) { Holding = forged },
            new Put(Report, default) { Holding = new LockToken(Key.FromText("nobody has this lock"), 1) },
        })
        {
            Assert.Equal(RejectReason.LockLost, Assert.IsType<Rejected>(_bench.Do(request)).Reason);
        }

        var read = Assert.IsType<Found>(_bench.Do(new Get(Report) { Holding = token }));
        Assert.Equal("holder's"u8.ToArray(), read.Value.ToArray());
    }

    [Fact]
    public void The_locks_shard_is_asked_once_for_each_token_and_shard()
    {
        var token = Acquire();
        _bench.Do(new Increment(Report) { Holding = token });
        _bench.IsLost = request => request is GetLock;

        Assert.Equal(2, Assert.IsType<Counted>(_bench.Do(new Increment(Report) { Holding = token })).Value);
        Assert.IsType<Unavailable>(_bench.Do(new Increment(Keys[2]) { Holding = token }));
        Assert.IsType<NotFound>(_bench.Do(new Get(Keys[2])));
    }

    [Fact]
    public void A_retry_gets_its_first_answer_after_the_lock_was_released()
    {
        var write = new Increment(Report) { Holding = Acquire(), Id = RequestId.FromText("once") };
        var first = _bench.Do(write);
        _bench.Do(new ReleaseLock(Name, Holder));

        Assert.Equal(Assert.IsType<Counted>(first), _bench.Do(write));
    }

    private LockToken Acquire() =>
        Assert.IsType<LockHeld>(_bench.Do(new AcquireLock(Name, Holder, TimeSpan.FromMinutes(1)))).Token;
}
