using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Transactions over many shards, sent by a client node that is 150 ms away.</summary>
public sealed class DistantTransactionTests
{
    private const int Shards = 64;

    private static readonly Key[] Keys =
    [
        .. BankBench.KeysOfShards(Shards, Shards)
            .OrderBy(key => GroupUnderTest.Configuration(1, Shards).Find(key.RoutingKey)!.Shard),
    ];

    private readonly BankBench _bench = new(regions: 2, shards: Shards);

    public DistantTransactionTests()
    {
        // Opens the region's session with each shard.
        _bench.Do(Counting(Keys));
        _bench.Settle();
        _bench.Measure(roundTrip: 150);
    }

    [Fact]
    public void One_that_keeps_meeting_locked_keys_gets_the_time_to_lock_all_shards_in_order()
    {
        _bench.Ask("all", Counting(Keys), deadline: TimeSpan.FromSeconds(30));

        // Whenever it asks for several keys at once, a rival holds one of them for that round.
        var rivals = 0;
        while (_bench.AnswerTo("all") is null)
        {
            var round = _bench.UnderWay.ToHashSet(ReferenceEqualityComparer.Instance);
            if (_bench.UnderWay.Where(IsPrepare).ToList() is [_, .., var last])
            {
                _bench.IsDelayed = request => round.Contains(request) || !IsPrepare(request);
                _bench.Ask($"rival {++rivals}", Counting(last.Key, Keys[^1]), region: 1);
                _bench.Settle();
            }

            _bench.IsDelayed = request => !round.Contains(request);
            _bench.Settle();
            _bench.Pass(150);
        }

        Assert.IsType<TransactionDone>(_bench.AnswerTo("all"));
        Assert.Equal(3, rivals);
    }

    [Fact]
    public void An_attempt_with_many_gates_asks_for_no_more_extra_time_than_its_deadline_leaves()
    {
        var plan = new LockingPlan(Network.Distances.Of(150), timeAllowed: TimeSpan.FromSeconds(1));
        plan.AddGates(Shards, prepared: []);
        plan.AddGates(Shards, prepared: []);

        Assert.Equal(1_000, ExtendedAttemptId.ExtraMillisecondsOf(plan.AttemptId(Guid.NewGuid())));
    }

    [Fact]
    public void The_shards_wait_two_seconds_for_a_lost_coordinator_that_had_few_gates()
    {
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Resolve, IsParallel: true };
        _bench.Ask("rival", Counting(Keys[5], Keys[^1]), region: 1);
        _bench.Settle();
        _bench.Ask("lost", Counting(Keys[..11]), deadline: TimeSpan.FromSeconds(1));
        _bench.Settle();

        _bench.Kill(0);
        _bench.IsLost = request => IsPrepare(request);
        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 1_900, step: 100);
        Assert.Equal(1, _bench.LockedKeys);
        _bench.Run(milliseconds: 200, step: 100);

        Assert.Equal(0, _bench.LockedKeys);
    }

    [Fact]
    public void A_retry_is_applied_once_and_its_id_is_refused_to_another_transaction()
    {
        var id = RequestId.FromText("once");

        var first = _bench.Do(Counting(Keys) with { Id = id });
        var retry = _bench.Do(Counting(Keys) with { Id = id });
        var other = _bench.Do(Counting(Keys[..20]) with { Id = id });

        Assert.Equal(Enumerable.Repeat("2", Shards), BankBench.Texts(first));
        Assert.Equal(BankBench.Texts(first), BankBench.Texts(retry));
        Assert.Equal(RejectReason.RequestIdReused, Assert.IsType<Rejected>(other).Reason);
        _bench.Settle();
        Assert.Equal(0, _bench.LockedKeys);
    }

    [Theory]
    [InlineData(0), InlineData(30)]
    public void After_a_lost_lock_only_the_retry_of_a_committed_transaction_succeeds(int fencedShard)
    {
        var (name, lifetime) = (Key.FromText("lock"), TimeSpan.FromMinutes(1));
        var old = Assert.IsType<LockHeld>(_bench.Do(new AcquireLock(name, Holder("old"), lifetime))).Token;
        var committed = Counting(Keys) with { Id = RequestId.FromText("before"), Holding = old };
        Assert.IsType<TransactionDone>(_bench.Do(committed));
        _bench.Do(new ReleaseLock(name, Holder("old")));
        var next = Assert.IsType<LockHeld>(_bench.Do(new AcquireLock(name, Holder("next"), lifetime))).Token;
        _bench.Do(new Increment(Keys[fencedShard], 0) { Holding = next });

        var retry = _bench.Do(committed);
        var late = _bench.Do(committed with { Id = RequestId.FromText("after") });

        Assert.Equal(Enumerable.Repeat("2", Shards), BankBench.Texts(retry));
        Assert.Equal(RejectReason.LockLost, Assert.IsType<Rejected>(late).Reason);
        _bench.Settle();
        Assert.Equal(0, _bench.LockedKeys);
    }

    private static Transaction Counting(params Key[] keys) => new([], [.. keys.Select(key => new Increment(key))], []);

    private static LockHolder Holder(string name) => LockHolder.FromText(name);

    private static bool IsPrepare(KvRequest request) => request is TransactionStep { Kind: StepKind.Prepare };
}
