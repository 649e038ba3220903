using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Store;
using ShardedKv.Engine.Tests.Groups;
using ShardedKv.Engine.Transactions;
using static ShardedKv.Engine.Tests.Routing.BankBench;

namespace ShardedKv.Engine.Tests.Routing;

/// <summary>Transactions over one shard and over several, by way of regions that may die in their midst.</summary>
public sealed class TransactionTests
{
    private const int Accounts = 5;
    private const long Each = 100;

    private static readonly Key[] Keys = BankBench.KeysOfShards(Accounts);

    private readonly BankBench _bench = new();

    [Fact]
    public void A_confirmation_leaves_with_the_next_write_to_its_group()
    {
        _bench.Do(new Transaction([], [new Increment(Keys[0]), new Increment(Keys[1])], []));
        _bench.Do(new Get(Keys[0]));
        _bench.Settle();
        Assert.NotNull(_bench.Group.Machine.FirstUnfinished);

        _bench.Ask("next", new Increment(Keys[0]));

        Assert.Equal(2, _bench.UnderWay.Count());
        _bench.Settle();
        Assert.Null(_bench.Group.Machine.FirstUnfinished);
    }

    [Theory]
    [InlineData(0, 0), InlineData(0, 1), InlineData(1, 0), InlineData(2, 1)]
    public void What_is_compared_decides_which_list_is_done(int one, int other)
    {
        var (a, b) = (Keys[one], Key.FromText(Keys[other].ToString()));
        _bench.Do(new Put(a, "1"u8.ToArray()));

        var then = _bench.Do(new Transaction([new Compare(a, new IfValue("1"u8.ToArray()))], [new Increment(a, 2), new Append(b, "0"u8.ToArray()), new Get(a)], [new Delete(a)]));
        var otherwise = _bench.Do(new Transaction([new Compare(a, new IfPresent()), new Compare(b, new IfAbsent())], [new Delete(a)], [new Get(b), new Get(a)]));

        var last = a == b ? "30" : "3";
        Assert.Equal(["3", "", last], Texts(then));
        Assert.Null(Assert.IsType<TransactionDone>(then).Conflict);
        Assert.Equal(b, Assert.IsType<TransactionDone>(otherwise).Conflict);
        Assert.Equal([a == b ? "30" : "0", last], Texts(otherwise));
    }

    [Theory]
    [InlineData(1), InlineData(2), InlineData(3)]
    public void One_operation_that_cannot_be_done_keeps_all_others_back(int shards)
    {
        var text = Keys[shards - 1];
        _bench.Do(new Put(text, "no number"u8.ToArray()));

        var reply = _bench.Do(new Transaction([], [.. Keys[..shards].Select(key => new Put(Key.FromText($"{key}"), "x"u8.ToArray())).Where(put => put.Key != text), new Increment(text)], []));

        Assert.Equal((text, RejectReason.NotANumber), Assert.IsType<TransactionRefused>(reply) is var refused ? (refused.Key, refused.Why.Reason) : default);
        Assert.All(Keys[..(shards - 1)], key => Assert.IsType<NotFound>(_bench.Do(new Get(key))));
        Assert.IsType<Done>(_bench.Do(new Put(text, "free"u8.ToArray())));
    }

    /// <summary>Transfers between accounts of several shards, some of them sent again, while regions die; whoever reads all accounts together sees what there was at first.</summary>
    [Trait("Scenario", "38")]
    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6), InlineData(7), InlineData(8)]
    public void Transfers_keep_the_sum_whoever_dies(int seed)
    {
        for (var part = 0; part < 3; part++)
        {
            var bench = new BankBench((100 * seed) + part, regions: 3);
            var random = new Random(seed + part);
            foreach (var key in Keys)
            {
                bench.Do(new Put(key, Encoding.ASCII.GetBytes($"{Each}")));
            }

            var named = new Dictionary<string, Transaction>();
            for (var step = 0; step < 500; step++)
            {
                var client = $"client {random.Next(6)}";
                switch (random.Next(40))
                {
                    case < 8:
                        var (from, to) = (Keys[random.Next(Accounts)], Keys[random.Next(Accounts)]);
                        var transfer = new Transaction([], [new Increment(from, -7), new Increment(to, 7)], []);
                        if (random.Next(2) == 0)
                        {
                            named[client] = transfer = transfer with { Id = RequestId.FromText($"{step}") };
                        }

                        bench.Ask(client, transfer, random.Next(3), TimeSpan.FromSeconds(random.Next(1, 6)));
                        break;
                    case 14 when named.TryGetValue(client, out var before):
                        bench.Ask(client, before, random.Next(3), TimeSpan.FromSeconds(random.Next(1, 6)));
                        break;
                    case 8:
                        bench.Ask("reader", random.Next(3) == 0 ? new Transaction([], [.. Keys.Select(key => new Get(key))], []) : new GetMany([.. Keys]), random.Next(3));
                        break;
                    case 9:
                        bench.Kill(random.Next(3));
                        break;
                    case < 14:
                        bench.Pass(random.Next(3) == 0 ? 2_100 : random.Next(30));
                        break;
                    default:
                        bench.Step();
                        break;
                }

                if (bench.AnswerTo("reader") is { } read and (TransactionDone or ManyAnswered { Replies: [Found, Found, Found, Found, Found] }))
                {
                    Assert.True(Texts(read).Sum(long.Parse) == Accounts * Each, $"seed {(100 * seed) + part}, step {step}: {string.Join(' ', Texts(read))}");
                }
            }

            for (var i = 0; i < 2_000 && (bench.Step() || i % 50 != 49); i++)
            {
                bench.Pass(50);
            }

            // What was given up is remembered for four hours.
            foreach (var time in (long[])[1_100, 1_100, 1_100, 1_100, 1_100, 1_100, 14_401_000, 1_100, 1_100, 14_401_000, 1_100])
            {
                bench.Pass(time);
                while (bench.Step())
                {
                }
            }

            var end = Texts(bench.Do(new Transaction([], [.. Keys.Select(key => new Get(key))], [])));
            Assert.True(end.Sum(long.Parse) == Accounts * Each, $"seed {(100 * seed) + part}: {string.Join(' ', end)} in the end");
            bench.SettleConfirmations();

            Assert.Null(bench.Group.Machine.FirstUnfinished);
            Assert.DoesNotContain(
                bench.Group.Store.Snapshot().Scan(StoreKeys.ShardsDataFirst, StoreKeys.End), row => row.Key.Span[StoreKeys.ShardPrefixBytes] is StoreKeys.PreparedKind or StoreKeys.LockKind or StoreKeys.DecidedKind);
        }
    }

    /// <summary>Whoever is told that nothing was done, or that this is not known, sends it again under the same id, and finds what its first try has left. Its shards may have gone on without
    /// it: what its operations found is known all the same.</summary>
    /// <param name="steps">Of the first try that arrive before its time is over.</param>
    [Theory]
    [InlineData(1), InlineData(2), InlineData(3), InlineData(4), InlineData(5), InlineData(6), InlineData(9), InlineData(12)]
    public void A_transaction_that_was_not_done_in_time_is_done_whole_when_it_is_sent_again(int steps)
    {
        for (var seed = 0; seed < 40; seed++)
        {
            var bench = new BankBench(seed);
            var transaction = new Transaction([], [.. Keys[..4].Select(key => new Increment(key))], [])
            {
                Id = RequestId.FromText("again"),
                Number = seed % 2 == 0 ? null : new WriteNumber(new Guid(1, 0, 0, new byte[8]), 1, 0),
            };
            bench.Ask("one", transaction, deadline: TimeSpan.FromSeconds(1));
            for (var step = 0; step < steps && bench.AnswerTo("one") is null; step++)
            {
                Assert.True(bench.Step());
            }

            bench.Pass(1_100);
            Assert.NotNull(bench.AnswerTo("one"));
            for (var step = 0; step < seed && bench.Step(); step++)
            {
            }

            if (seed % 4 < 2)
            {
                bench.Pass(2_100);
                while (bench.Step())
                {
                }
            }

            Assert.Equal("1 1 1 1", string.Join(' ', Texts(bench.Do(transaction))));
            Assert.Equal("1 1 1 1", string.Join(' ', Texts(bench.Do(new Transaction([], [.. Keys[..4].Select(key => new Get(key))], [])))));
        }
    }

    /// <summary>One shard gives its part up, and the one that decides notes so. The question to commit does not arrive for hours, and is asked again all the time.</summary>
    [Theory, InlineData(59), InlineData(61), InlineData(121), InlineData(241), InlineData(301)]
    public void No_part_is_done_of_a_transaction_that_was_given_up_however_late_its_commit_comes(int minutes)
    {
        _bench.IsLost = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("one", new Transaction([], [new Increment(Keys[0]), new Increment(Keys[1])], []), deadline: TimeSpan.FromDays(1));

        for (var minute = 0; minute < minutes; minute++)
        {
            while (_bench.Step())
            {
            }

            _bench.Pass(60_000);
        }

        _bench.IsLost = _ => false;
        while (_bench.Step())
        {
        }

        // Within its hour it begins anew; after it nothing is done.
        var expected = minutes < 60 ? "1 1" : " ";
        Assert.Equal(expected, string.Join(' ', Texts(_bench.Do(new Transaction([], [new Get(Keys[0]), new Get(Keys[1])], [])))));
    }

    /// <summary>A commit can arrive for three lifetimes of a session, which is an hour.</summary>
    [Theory, InlineData(181, true), InlineData(250, false)]
    public void An_abort_is_remembered_for_as_long_as_a_commit_can_arrive(int minutes, bool isRemembered)
    {
        _bench.IsLost = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("one", new Transaction([], [new Increment(Keys[0]), new Increment(Keys[1])], []));

        for (var minute = 0; minute < minutes; minute++)
        {
            while (_bench.Step())
            {
            }

            _bench.Pass(60_000);
        }

        Assert.Equal(isRemembered, _bench.Group.Machine.FirstUnfinished is not null);
    }

    /// <summary>The shard that has given its part up still answers the first step as before, for an hour.</summary>
    [Fact]
    public void One_that_was_given_up_and_is_sent_again_at_the_end_of_its_hour_is_done_whole()
    {
        var transaction = new Transaction([], [new Increment(Keys[0]), new Increment(Keys[1])], []) { Id = RequestId.FromText("again") };
        _bench.IsLost = request => request is TransactionStep { Kind: StepKind.Commit };
        _bench.Ask("one", transaction);
        for (var second = 0; second < 3_620; second++)
        {
            if (second == 3_590)
            {
                _bench.Ask("one", transaction, deadline: TimeSpan.FromMinutes(1));
            }

            while (_bench.Step())
            {
            }

            _bench.Pass(1_000);
        }

        _bench.IsLost = _ => false;
        _bench.Pass(1_000);
        while (_bench.Step())
        {
        }

        Assert.Equal("1 1", string.Join(' ', Texts(_bench.Do(new Transaction([], [new Get(Keys[0]), new Get(Keys[1])], [])))));
    }

    /// <summary>What nobody goes on with is done so that its sender can ask for the answer; but done it is, also where no answer is kept any more.</summary>
    [Fact]
    public void A_shard_that_is_full_of_answers_finishes_a_transaction_all_the_same()
    {
        var bench = new BankBench(limits: new StoreLimits { SessionsMax = 4 });
        var transaction = new Transaction([], [.. Keys[..2].Select(key => new Increment(key))], []);
        bench.Do(transaction);
        foreach (var (key, number) in Keys[..2].SelectMany(key => Enumerable.Range(0, 4).Select(number => (key, number))))
        {
            Assert.IsType<Counted>(bench.Do(new Increment(key) { Id = RequestId.FromText($"{number}") }));
        }

        while (bench.Step())
        {
        }

        bench.Ask("one", transaction);
        Assert.True(bench.Step() && bench.Step());
        bench.Kill(0);
        bench.Pass(2_100);
        while (bench.Step())
        {
        }

        Assert.Equal("6 6", string.Join(' ', Texts(bench.Do(new Transaction([], [.. Keys[..2].Select(key => new Get(key))], [])))));
    }

    /// <summary>It has parts left to do in several shards, and no time for any.</summary>
    [Fact]
    public void A_transaction_whose_time_is_over_when_its_decision_arrives_is_answered_once()
    {
        var transaction = new Transaction([], [.. Keys[..3].Select(key => new Increment(key))], []);
        _bench.Do(transaction);
        _bench.SettleConfirmations();

        _bench.Ask("one", transaction, deadline: TimeSpan.FromSeconds(1));
        for (var prepared = 0; prepared < 2; prepared++)
        {
            Assert.True(_bench.Step());
        }

        _bench.Stall(1_000);
        Assert.True(_bench.Step());

        Assert.IsType<OutcomeUnknown>(_bench.AnswerTo("one"));
        while (_bench.Step())
        {
        }

        // No key is locked any longer, although nobody has looked after the transaction.
        Assert.DoesNotContain(
            _bench.Group.Store.Snapshot().Scan(StoreKeys.ShardsDataFirst, StoreKeys.End), row => row.Key.Span[StoreKeys.ShardPrefixBytes] == StoreKeys.LockKind);
        Assert.Equal("2 2 2", string.Join(' ', Texts(_bench.Do(new Transaction([], [.. Keys[..3].Select(key => new Get(key))], [])))));
    }

    [Fact]
    public void A_question_to_several_shards_without_any_time_is_answered_once()
    {
        _bench.Ask("one", new Scan(KeyRange.All), deadline: TimeSpan.Zero);

        Assert.IsType<Unavailable>(_bench.AnswerTo("one"));
    }

    /// <summary>Its steps are the client's as its other writes are: a shard keeps their answers until the client has the transaction's, and then none.</summary>
    [Fact]
    public void A_client_that_numbers_its_transactions_leaves_no_answers_behind()
    {
        for (var number = 1; number <= 20; number++)
        {
            Assert.IsType<TransactionDone>(_bench.Do(new Transaction([], [new Increment(Keys[0]), new Increment(Keys[1])], [])
            {
                Id = RequestId.FromText($"{number}"),
                Number = new WriteNumber(new Guid(1, 0, 0, new byte[8]), number, number - 1),
            }));
        }

        while (_bench.Step())
        {
        }

        // In each shard one session of the client and one of the region.
        var sessions = _bench.Group.Store.Snapshot().Scan(StoreKeys.ShardsDataFirst, StoreKeys.End).Where(row => row.Key.Span[StoreKeys.ShardPrefixBytes] == 1);
        Assert.InRange(sessions.Count(), 2, 4);
        Assert.Equal("20", Texts(new BatchDone([_bench.Do(new Get(Keys[0]))]))[0]);
    }

    [Fact]
    public void A_read_waits_for_a_transaction_that_has_locked_its_key()
    {
        _bench.Do(new Put(Keys[0], "1"u8.ToArray()));
        _bench.Ask("writer", new Transaction([], [new Put(Keys[0], "2"u8.ToArray()), new Put(Keys[1], "2"u8.ToArray())], []));
        while (!_bench.Group.Store.Snapshot().Scan(StoreKeys.ShardsDataFirst, StoreKeys.End).Any(row => row.Key.Span[StoreKeys.ShardPrefixBytes] == StoreKeys.LockKind))
        {
            Assert.True(_bench.Step());
        }

        var locked = _bench.Group.Store.Snapshot().Scan(StoreKeys.ShardsDataFirst, StoreKeys.End).First(row => row.Key.Span[StoreKeys.ShardPrefixBytes] == StoreKeys.LockKind).Key;
        var key = Key.Of(StoreKeys.KeyOf(locked).ToArray());
        Assert.IsType<Busy>(_bench.Group.Get($"{key}"));
        Assert.Equal("2", Texts(new BatchDone([_bench.Do(new Get(key))]))[0]);
    }

    /// <summary>The second one begins as the first does, and comes while that is under way: whatever it has prepared by itself must not be done with the first.</summary>
    [Fact]
    public void Another_transaction_under_the_same_id_is_refused_as_a_whole()
    {
        var configuration = GroupUnderTest.Configuration(1, 8);
        var keys = Keys.OrderBy(key => configuration.Find(key.RoutingKey)!.Shard).ToArray();
        var first = new Transaction([], [new Increment(keys[0], 1), new Increment(keys[3], 1)], []) { Id = RequestId.FromText("order 17") };
        for (var run = 0; run < 300; run++)
        {
            var bench = new BankBench(run, regions: 2);
            bench.Ask("first", first);
            for (var step = 0; step < run % 12; step++)
            {
                bench.Step();
            }

            bench.Ask("second", first with { Then = [.. first.Then, new Increment(keys[1], 1)] }, region: 1);
            for (var step = 0; step < 400; step++)
            {
                if (!bench.Step())
                {
                    bench.Pass(100);
                }
            }

            var done = new[] { bench.AnswerTo("first"), bench.AnswerTo("second") }.Count(reply => reply is TransactionDone);
            var values = Texts(bench.Do(new Transaction([], [new Get(keys[0]), new Get(keys[3]), new Get(keys[1])], [])));
            var expected = bench.AnswerTo("second") is TransactionDone ? "1 1 1" : "1 1 ";
            Assert.True(done == 1 && string.Join(' ', values) == expected, $"run {run}: {bench.AnswerTo("first")}, {bench.AnswerTo("second")}: {string.Join(' ', values)}");
        }
    }
}
