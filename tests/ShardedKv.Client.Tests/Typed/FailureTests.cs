using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Testing.Servers;
using ShardedKv.TestKit;

namespace ShardedKv.Client.Tests.Typed;

/// <summary>What the typed methods retry, and what they throw.</summary>
public sealed class FailureTests
{
    private static readonly TimeSpan Short = TimeSpan.FromMilliseconds(200);

    private readonly KvTestRegion _store = new();

    [Fact]
    public async Task A_write_whose_answer_is_lost_is_applied_once()
    {
        _store.AnswerNext(new Busy(TimeSpan.FromMilliseconds(1)));
        _store.LoseNextAnswer();
        _store.AnswerNext(new Unavailable("an election"));

        Assert.Equal(1, await _store.IncrementAsync("k"));
        Assert.Equal((1, 0), (await _store.GetAsync<int>("k"), _store.PlannedAnswers));
    }

    [Fact]
    public async Task A_transaction_without_writes_is_never_said_to_have_been_applied()
    {
        var unknown = Task.FromResult<KvReply>(new OutcomeUnknown("the leader is gone"));
        var store = new SpyingStore(_store) { Instead = request => request is Transaction ? unknown : null };

        var failure = await Assert.ThrowsAsync<KvUnavailableException>(() => store.WithTimeout(Short).TransactAsync(
            async transaction => await transaction.GetAsync<int>("a") + await transaction.GetAsync<int>("b")));

        Assert.False(failure.MayHaveBeenApplied);
    }

    [Fact]
    public async Task Requests_with_missing_parts_are_rejected()
    {
        KvRequest[] requests = [new Get(default), new Batch([null!]), new Transaction(default, default, default)];

        Assert.All(
            await Task.WhenAll(requests.Select(request => _store.AskAsync(request))),
            reply => Assert.IsType<Rejected>(reply));
    }

    [Fact]
    public async Task A_transaction_whose_answer_is_lost_runs_once()
    {
        var runs = 0;
        _store.LoseNextAnswer();

        await _store.TransactAsync(async transaction =>
        {
            runs++;
            transaction.Put("a", await transaction.GetAsync<int>("a") + 1);
            transaction.Put("b", await transaction.GetAsync<int>("a") + 1);
        });

        Assert.Equal((1, 1, 2), (runs, await _store.GetAsync<int>("a"), await _store.GetAsync<int>("b")));
    }

    [Fact]
    public async Task An_outage_throws_and_says_that_nothing_was_applied()
    {
        var down = new SpyingStore(_store) { Instead = _ => Task.FromResult<KvReply>(new Unavailable("no leader")) };

        var failure = await Assert.ThrowsAsync<KvUnavailableException>(() => down.WithTimeout(Short).PutAsync("k", 1));

        Assert.Matches("put .*'k'.*: no leader", failure.Message);
        Assert.False(failure.MayHaveBeenApplied);
    }

    [Fact]
    public async Task A_later_refusal_does_not_hide_an_attempt_that_may_have_been_applied()
    {
        _store.LoseNextAnswer();
        _store.AnswerNext(new ReadOnly("the disks are full"));

        var failure = await Assert.ThrowsAsync<KvOutcomeUnknownException>(() => _store.PutAsync("k", 1));

        Assert.True(failure.MayHaveBeenApplied);
        Assert.Equal(1, await _store.GetAsync<int>("k"));
    }

    [Fact]
    public void An_unknown_outcome_does_not_advise_an_id_that_the_caller_cannot_give()
    {
        var failure = KvFailures.Of("The write", new OutcomeUnknown("a shard is slow" + OutcomeUnknown.RetryAdvice));

        Assert.Matches("may or may not.*: a shard is slow", failure.Message);
    }

    [Fact]
    public async Task Writes_over_http_do_not_fill_a_shards_table_of_ids()
    {
        await using var node = await StoreInProcess.StartAsync(shards: 1, limits: new() { SessionsMax = 20 });
        using var client = new KvClient(new KvClientOptions([node.Address]));

        for (var write = 0; write < 100; write++)
        {
            await client.IncrementAsync("k");
        }

        Assert.Equal(100, await client.GetAsync<int>("k"));
    }

    [Fact]
    public async Task Cancelling_ends_the_wait_for_a_write_at_once()
    {
        var answer = new TaskCompletionSource<KvReply>();
        var silent = new SpyingStore(_store) { Instead = _ => answer.Task };
        using var cancellation = new CancellationTokenSource();
        var writing = silent.PutAsync("k", 1, cancellation.Token);

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writing);
        answer.SetResult(new Unavailable("no leader"));
        Assert.Single(silent.Requests);
    }

    [Fact]
    public async Task A_transaction_that_always_loses_gives_up_and_writes_nothing()
    {
        await Assert.ThrowsAsync<KvConflictException>(() => _store.WithTimeout(Short).TransactAsync(async transaction =>
        {
            transaction.Put("copy", await transaction.GetAsync<int>("k"));
            await _store.IncrementAsync("k");
        }));

        Assert.Null(await _store.GetAsync<int?>("copy"));
    }

    [Fact]
    public async Task An_exception_counts_only_if_the_transaction_saw_one_instant()
    {
        var runs = 0;

        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => _store.TransactAsync(async transaction =>
        {
            var a = await transaction.GetAsync<int>("a");
            if (++runs == 1)
            {
                await Task.WhenAll(_store.PutAsync("a", 1), _store.PutAsync("b", 1));
            }

            transaction.Put("c", 1);
            throw new InvalidDataException($"{a} and {await transaction.GetAsync<int>("b")}");
        }));

        Assert.Equal(("1 and 1", null), (failure.Message, await _store.GetAsync<int?>("c")));
    }

    [Fact]
    public async Task A_transaction_cannot_be_used_after_its_callback()
    {
        var leaked = await _store.TransactAsync(Task.FromResult);

        Assert.Throws<InvalidOperationException>(() => leaked.Put("k", 1));
    }

    [Fact]
    public async Task A_watch_waits_through_an_outage_and_throws_at_a_gap()
    {
        await using var changes = (await _store.WithTimeout(Short).WatchAsync("")).GetAsyncEnumerator();
        await _store.PutAsync("k", 1);
        _store.AnswerNext(new Busy(TimeSpan.FromHours(1)));

        Assert.True(await changes.MoveNextAsync());
        _store.AnswerNext(new Compacted());
        await Assert.ThrowsAsync<KvCompactedException>(() => changes.MoveNextAsync().AsTask());
    }

    [Fact]
    public async Task A_leader_that_loses_its_lock_is_cancelled_and_stands_again()
    {
        var terms = 0;

        await _store.LeadAsync("mayor", "me", async (_, term) =>
        {
            if (++terms == 1)
            {
                _store.AnswerNext(new Rejected(RejectReason.LockLost, "lost"), request => request is RenewLock);
                await Task.Delay(Timeout.Infinite, term);
            }
        }, TimeSpan.FromSeconds(3));

        Assert.Equal(2, terms);
    }

    [Fact]
    public async Task Bad_arguments_are_refused_before_anything_is_sent()
    {
        var spy = new SpyingStore(_store);

        await Assert.ThrowsAsync<ArgumentException>(() => spy.PutAsync("", 1));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => spy.PutAsync("half of a pair \ud83d", 1));
        await Assert.ThrowsAsync<ArgumentNullException>(() => spy.PutAsync<string?>("k", null));
        await Assert.ThrowsAsync<ArgumentException>(() => spy.DeletePrefixAsync(""));
        await Assert.ThrowsAsync<KvValueException>(() => spy.PutAsync("k", typeof(int)));
        Assert.Empty(spy.Requests);
    }
}
