using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Transactions;
using static ShardedKv.Engine.Tests.Routing.BankBench;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Transactions that time out, and transactions that are sent again under their id.</summary>
public sealed class TransactionRetryTests
{
    private static readonly Key[] Keys = KeysInLockOrder(3);
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(50);

    private static readonly Transaction Order = new([], [.. Keys.Select(key => new Increment(key))], [])
    {
        Id = RequestId.FromText("order 17"),
    };

    private BankBench _bench = new();

    [Fact]
    public void A_retry_of_a_committed_transaction_that_times_out_is_not_told_that_nothing_was_done()
    {
        _bench.Do(Order);
        _bench.IsLost = _ => true;

        _bench.Ask("retry", Order, deadline: Short);
        _bench.Run(milliseconds: 100);

        Assert.True(Assert.IsType<OutcomeUnknown>(_bench.AnswerTo("retry")).MaySendAgain);
    }

    [Fact]
    public void A_retry_whose_time_runs_out_behind_another_transaction_has_an_unknown_outcome()
    {
        _bench.Do(Order);
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("other", Order with { Id = null });
        _bench.Settle();

        _bench.Ask("retry", Order, deadline: TimeSpan.FromMilliseconds(3));
        _bench.Settle();

        Assert.IsType<OutcomeUnknown>(_bench.AnswerTo("retry"));
    }

    /// <param name="isLate">The prepare arrives after the step that releases it.</param>
    [Theory, InlineData(false), InlineData(true)]
    public void A_transaction_that_times_out_with_a_prepare_in_flight_leaves_no_key_locked(bool isLate)
    {
        _bench.Do(Order with { Id = null });
        _bench.Settle();
        _bench.IsDelayed = _ => true;

        // Without an older write in flight, the session's low-water mark would refuse a late prepare by itself.
        _bench.Ask("older", new Delete(Keys[0]));
        _bench.Ask("late", Order, deadline: Short);
        _bench.Run(milliseconds: 60);

        var second = isLate ? StepKind.Prepare : StepKind.Resolve;
        _bench.IsDelayed = request => request is not TransactionStep step || step.Kind == second;
        _bench.Settle();
        _bench.IsDelayed = request => request is Delete;
        _bench.Settle();

        Assert.Equal(0, _bench.LockedKeys);
        _bench.Run(milliseconds: 2_100, step: 100);
        Assert.Null(_bench.Group.Machine.FirstUnfinished);
    }

    [Fact]
    public void An_abandoned_transaction_is_found_among_many_aborts_that_are_not_due()
    {
        var aborts = Enumerable.Range(1, 300).Select(number => GroupUnderTest.Of(
            number, new TransactionStep(Keys[2], StepKind.QueryOutcome, new Guid(number, 0, 0, new byte[8])), number - 1));
        _bench.Group.ApplyAll([.. aborts]);
        _bench.IsLost = request => request is TransactionStep { Kind: StepKind.Acknowledge };
        _bench.Do(Order);
        _bench.Settle();
        _bench.IsLost = _ => false;

        _bench.Run(milliseconds: 2_100, step: 100);

        Assert.Equal(GroupUnderTest.Start.After(4 * GroupUnderTest.HourMilliseconds), _bench.Group.Machine.FirstUnfinished);
    }

    [Fact]
    public void A_decision_is_kept_for_a_shard_that_asks_after_another_has_confirmed_it()
    {
        _bench.IsLost = request => request is TransactionStep { Kind: StepKind.Resolve };
        _bench.Ask("client", Order with { Id = null }, deadline: Short);
        _bench.Settle();
        _bench.Kill(0);
        Key? first = null;
        _bench.IsLost = request =>
            request is TransactionStep { Kind: StepKind.QueryOutcome, Keys: [var asking, ..] } && (first ??= asking) != asking;
        _bench.Run(milliseconds: 3_000, step: 100);
        Assert.Equal(1, _bench.LockedKeys);

        _bench.IsLost = _ => false;
        _bench.Run(milliseconds: 30_000, step: 100);

        Assert.Equal(["2", "2", "2"], Texts(_bench.Do(Order)));
    }

    [Fact]
    public void A_retry_costs_the_same_however_many_attempts_were_abandoned()
    {
        _bench.IsLost = request => request is TransactionStep { Kind: StepKind.Commit };
        for (var attempt = 0; attempt < 20; attempt++)
        {
            _bench.Ask("client", Order, deadline: Short);
            _bench.Run(milliseconds: 100);
        }

        _bench.IsLost = _ => false;
        var before = _bench.Group.Log.Count;

        Assert.Equal(["1", "1", "1"], Texts(_bench.Do(Order)));

        // The claim of the id, two prepares, the commit and two resolves.
        Assert.Equal(6, _bench.Group.Log.Count - before);
    }

    [Fact]
    public void A_retry_of_a_single_write_gets_its_answer_while_the_key_is_locked()
    {
        var write = new Increment(Keys[0]) { Id = RequestId.FromText("once") };
        var first = _bench.Do(write);
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("other", Order);
        _bench.Settle();

        _bench.Ask("retry", write);
        _bench.Settle();

        Assert.Equal(first, _bench.AnswerTo("retry"));
    }

    /// <summary>The shards take part at different times, so they would forget the transaction at different times.
    /// </summary>
    [Theory]
    [InlineData(3_599_000, "1"), InlineData(3_600_500, "1"), InlineData(3_601_500, "2"), InlineData(3_603_000, "2")]
    public void At_the_end_of_its_hour_a_retry_is_applied_whole_or_not_at_all(int later, string expected)
    {
        _bench.Do(new Transaction([], [.. Keys.Select(key => new Get(key))], []));
        _bench.IsDelayed = request => request is TransactionStep { Key: var key } && key == Keys[1];
        _bench.Ask("first", Order);
        _bench.Run(milliseconds: 900, step: 900);
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Resolve };
        _bench.Run(milliseconds: 900, step: 900);
        _bench.IsDelayed = _ => false;
        _bench.Settle();
        _bench.Pass(later - 1_800);

        var reply = _bench.Do(Order);
        _bench.Run(milliseconds: 3_000, step: 100);

        Assert.Equal([expected, expected, expected], Texts(reply));
        Assert.Equal([expected, expected, expected], Texts(_bench.Do(new GetMany([.. Keys]))));
    }

    [Fact]
    public void A_retry_gets_the_first_conflict_and_the_first_refusal_although_the_keys_have_changed()
    {
        var guarded = Order with { If = [new Compare(Keys[0], new IfPresent())], Else = [new Get(Keys[1])] };
        var refused = Order with { Id = RequestId.FromText("refused") };
        var otherwise = _bench.Do(guarded);
        _bench.Do(new Put(Keys[0], "text"u8.ToArray()));
        var refusal = Assert.IsType<TransactionRefused>(_bench.Do(refused));
        _bench.Do(new Put(Keys[0], "5"u8.ToArray()));

        Assert.Equal(Keys[0], Assert.IsType<TransactionDone>(otherwise).Conflict);
        Assert.Equal(otherwise, _bench.Do(guarded));
        Assert.Equal(refusal, _bench.Do(refused));
        _bench.Settle();
        Assert.Equal(0, _bench.LockedKeys);
        Assert.Equal(["5", "", ""], Texts(_bench.Do(new GetMany([.. Keys]))));
    }

    [Theory, InlineData(0, 1), InlineData(1, 0), InlineData(2, 0), InlineData(0, 2)]
    public void The_conflict_is_the_first_comparison_that_fails_though_a_key_is_compared_twice(int twice, int once)
    {
        var guarded = Order with
        {
            If = [new(Keys[twice], new IfAbsent()), new(Keys[once], new IfPresent()), new(Keys[twice], new IfPresent())],
        };

        Assert.Equal(Keys[once], Assert.IsType<TransactionDone>(_bench.Do(guarded)).Conflict);
        Assert.Equal(Keys[once], Assert.IsType<TransactionDone>(_bench.Do(guarded)).Conflict);
    }

    [Fact]
    public void A_retry_gets_its_first_answer_although_its_lock_has_passed_on()
    {
        var name = Key.FromText("nightly");
        var fenced = Order with { Holding = Acquire("a") };
        var first = _bench.Do(fenced);
        _bench.Do(new ReleaseLock(name, LockHolder.FromText("a")));
        _bench.Do(new Get(Keys[0]) { Holding = Acquire("b") });

        Assert.Equal(Assert.IsType<TransactionDone>(first), _bench.Do(fenced));
        var fresh = _bench.Do(fenced with { Id = RequestId.FromText("another") });
        Assert.Equal(RejectReason.LockLost, Assert.IsType<Rejected>(fresh).Reason);

        LockToken Acquire(string holder) => Assert.IsType<LockHeld>(
            _bench.Do(new AcquireLock(name, LockHolder.FromText(holder), TimeSpan.FromMinutes(1)))).Token;
    }

    [Fact]
    public void Another_transaction_of_the_same_first_key_is_refused_wherever_it_is_decided()
    {
        _bench.Do(Order);

        var reply = _bench.Do(Order with { Then = [new Increment(Keys[0]), new Increment(Keys[1])] });
        _bench.Settle();

        Assert.Equal(RejectReason.RequestIdReused, Assert.IsType<Rejected>(reply).Reason);
        Assert.Equal(0, _bench.LockedKeys);
    }

    [Theory, InlineData(1), InlineData(3)]
    public void A_retry_after_an_upgrade_is_not_applied_again(int shards)
    {
        _bench = new BankBench(level: FeatureLevels.Oldest);
        var order = Order with { Then = Order.Then[..shards] };
        var first = _bench.Do(order);
        _bench.RaiseLevel();

        Assert.Equal(first, _bench.Do(order));
        _bench.Settle();
        Assert.Equal(0, _bench.LockedKeys);
        Assert.Equal(["1"], Texts(_bench.Do(new GetMany([Keys[0]]))));
    }

    [Fact]
    public void An_aborted_attempt_is_not_refused_for_an_operation_of_the_branch_that_does_not_apply()
    {
        _bench.Do(new Put(Keys[0], "text"u8.ToArray()));
        var guarded = Order with { If = [new Compare(Keys[2], new IfPresent())], Else = [new Get(Keys[0])] };
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("slow", guarded);
        _bench.Run(milliseconds: 3_000);

        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 1_000);

        Assert.Equal(["text"], Texts(Assert.IsType<TransactionDone>(_bench.AnswerTo("slow"))));
        Assert.Equal(_bench.AnswerTo("slow"), _bench.Do(guarded));
    }

    [Fact]
    public void An_aborted_attempt_whose_claim_was_answered_last_is_tried_again()
    {
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Ask or StepKind.Commit };
        _bench.Ask("slow", Order);
        _bench.Settle();
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Run(milliseconds: 3000);
        Assert.Equal(0, _bench.LockedKeys);

        _bench.IsDelayed = _ => false;
        _bench.Run(milliseconds: 200);

        Assert.Equal(["1", "1", "1"], Texts(Assert.IsType<TransactionDone>(_bench.AnswerTo("slow"))));
    }

    [Fact]
    public void A_read_does_not_wait_for_transactions_that_lock_its_key_after_it_began()
    {
        var transfer = new Transaction([], [new Increment(Keys[0]), new Increment(Keys[1])], []);
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("first", transfer);
        _bench.Settle();
        _bench.Ask("reader", new Get(Keys[0]));
        _bench.Run(milliseconds: 100);
        Assert.Null(_bench.AnswerTo("reader"));

        // The second transfer locks the key before the reader's next attempt arrives.
        _bench.IsDelayed = request => request is Get;
        _bench.Settle();
        _bench.IsDelayed = request => request is Get or TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("second", transfer);
        _bench.Settle();
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Run(milliseconds: 50);

        Assert.Equal(1, _bench.LockedKeys);
        Assert.Equal("1"u8.ToArray(), Assert.IsType<Found>(_bench.AnswerTo("reader")).Value.ToArray());
    }
}
