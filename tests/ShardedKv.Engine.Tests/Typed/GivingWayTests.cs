using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Engine.Tests.Routing;
using ShardedKv.Engine.Transactions;

namespace ShardedKv.Engine.Tests.Typed;

/// <summary>Commits of the typed methods that end at once instead of waiting for a locked key.</summary>
public sealed class GivingWayTests
{
    private static readonly Key[] Keys = BankBench.KeysInLockOrder(3);

    private static readonly Transaction Hasty =
        new([new Compare(Keys[0], new IfAbsent())], [new Increment(Keys[0]), new Increment(Keys[1])], [])
        {
            GivesWay = true,
        };

    private readonly BankBench _bench = new();

    [Theory, InlineData(0, 1), InlineData(1, 1), InlineData(0, 10), InlineData(1, 10)]
    public void A_locked_key_ends_the_commit_at_once_and_nothing_is_left_of_it(int locked, int roundTrip)
    {
        Lock(Keys[locked]);
        _bench.Measure(roundTrip);

        _bench.Tell("hasty", Hasty);
        _bench.Settle();

        Assert.NotNull(Assert.IsType<TransactionDone>(_bench.AnswerTo("hasty")).Conflict);
        Assert.Equal(1, _bench.LockedKeys);
        _bench.IsDelayed = _ => false;
        Assert.Equal(["", "", ""], BankBench.Texts(_bench.Do(new GetMany([.. Keys]))));
    }

    [Fact]
    public void A_commit_that_waits_for_locks_still_ends_at_its_first_failed_comparison()
    {
        _bench.Do(new Increment(Keys[0]));
        _bench.IsDelayed = request => request is TransactionStep { Kind: StepKind.Commit };

        _bench.Tell("stale", Hasty with { GivesWay = false, EndsAtConflict = true });
        _bench.Settle();

        Assert.NotNull(Assert.IsType<TransactionDone>(_bench.AnswerTo("stale")).Conflict);
        Assert.Equal(0, _bench.LockedKeys);
    }

    [Fact]
    public void A_commit_that_may_still_arrive_is_not_given_up()
    {
        Lock(Keys[1]);
        var copies = 0;
        _bench.IsLost = request => request is TransactionStep { Kind: StepKind.Commit } && ++copies == 1;

        _bench.Tell("hasty", Hasty);
        _bench.Run(milliseconds: 1_200);

        Assert.True(copies > 1);
        Assert.Null(_bench.AnswerTo("hasty"));
    }

    [Theory, InlineData(1), InlineData(10)]
    public void A_refused_operation_is_no_conflict(int roundTrip)
    {
        _bench.Measure(roundTrip);
        _bench.Do(new Put(Keys[1], "text"u8.ToArray()));

        _bench.Tell("hasty", Hasty);
        _bench.Settle();

        Assert.IsType<TransactionRefused>(_bench.AnswerTo("hasty"));
    }

    [Theory, InlineData(1), InlineData(10)]
    public async Task A_resend_does_not_take_its_own_writes_for_a_conflict(int roundTrip)
    {
        _bench.Measure(roundTrip);
        var store = new BenchRegion(_bench) { FirstCommit = send => Lose(send()) };

        await store.TransactAsync(CountAsync);

        Assert.Equal(["1", "1", ""], BankBench.Texts(_bench.Do(new GetMany([.. Keys]))));

        static KvReply Lose(KvReply reply) => new OutcomeUnknown($"{reply} was lost");
    }

    [Fact]
    public async Task After_giving_way_in_vain_the_next_attempt_waits()
    {
        var store = new BenchRegion(_bench) { FirstCommit = _ => new TransactionDone(Keys[0], []) };

        await store.TransactAsync(CountAsync);

        Assert.Equal([true, false], store.Commits.Select(commit => commit.GivesWay));
    }

    [Fact]
    public async Task Only_a_view_with_a_session_waits_for_the_revisions()
    {
        var store = new BenchRegion(_bench) { FirstCommit = send => send() };
        var session = store.WithReadTier(ReadTier.Session(SessionToken.Empty));

        await store.TransactAsync(CountAsync);
        await session.TransactAsync(CountAsync);
        await session.AskAsync(Hasty with { OutcomeOnly = true });

        Assert.Equal([true, false, false], store.Commits.Select(commit => commit.OutcomeOnly));
        Assert.Equal(2, session.SessionToken!.Marks.Length);
    }

    private static async Task CountAsync(KvTransaction transaction)
    {
        foreach (var key in Keys[..2].Select(key => key.ToString()))
        {
            transaction.Put(key, await transaction.GetAsync<int>(key) + 1);
        }
    }

    private void Lock(Key key)
    {
        _bench.IsDelayed = request => request.Key == Keys[2];
        _bench.Ask("reader", new Transaction([], [new Get(key), new Get(Keys[2])], []));
        _bench.Settle();
    }

    /// <summary>Passes requests on without encoding them, as the store of an embedded node does.</summary>
    private sealed class BenchRegion(BankBench bench) : IKvStore, IStoreInternals
    {
        private int _requests;

        public required Func<Func<KvReply>, KvReply> FirstCommit { get; init; }

        public List<Transaction> Commits { get; } = [];

        public bool IsRegion => true;

        public KvStore View => new(this, ViewOptions.Default);

        /// <summary>As with failover, the region may end a write before its deadline.</summary>
        public bool RetriesUntilDeadline => false;

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            Commits.AddRange(request is Transaction commit ? [commit] : []);
            return Task.FromResult(request is Transaction && Commits.Count == 1 ? FirstCommit(Send) : Send());

            KvReply Send()
            {
                bench.Tell($"{++_requests}", request);
                bench.Settle();
                return bench.AnswerTo($"{_requests}")!;
            }
        }
    }
}
