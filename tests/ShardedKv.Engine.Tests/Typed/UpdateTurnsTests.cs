using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Engine.Tests.Routing;

namespace ShardedKv.Engine.Tests.Typed;

/// <summary>The order of updates and transactions that conflict.</summary>
public sealed class UpdateTurnsTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(10);
    private static readonly Key[] A = [Key.FromText("a")];
    private static readonly Key[] B = [Key.FromText("b")];

    private readonly ManualTime _time = new();
    private readonly UpdateTurns _turns;

    public UpdateTurnsTests() => _turns = new UpdateTurns(_time);

    [Theory]
    [InlineData(true), InlineData(false)]
    public async Task A_transaction_that_has_lost_once_goes_before_a_younger_call(bool isYoungerAnUpdate)
    {
        var store = new BenchStore().WithPrefix($"{Guid.NewGuid()}/");
        var (attempts, younger) = (0, Task.CompletedTask);

        await store.TransactAsync(async transaction =>
        {
            transaction.Put("k", await transaction.GetAsync<string>("k") + " older");
            if (++attempts == 1)
            {
                await store.PutAsync("k", "put");
            }
            else if (attempts == 2)
            {
                younger = isYoungerAnUpdate
                    ? store.UpdateAsync<string>("k", text => text + " younger")
                    : store.TransactAsync(async next => next.Put("k", await next.GetAsync<string>("k") + " younger"));
            }
        });
        await younger;

        Assert.Equal((2, "put older younger"), (attempts, await store.GetAsync<string>("k")));
    }

    [Fact]
    public async Task Calls_get_their_turns_by_age_and_not_in_the_order_in_which_they_have_lost()
    {
        var (oldest, middle, youngest) = (Begin(), Begin(), Begin());
        Array.ForEach([youngest, oldest, middle], call => Lose(call, A));

        var (last, second) = (youngest.WaitAsync(TimeSpan.Zero, default), middle.WaitAsync(TimeSpan.Zero, default));
        await oldest.WaitAsync(TimeSpan.Zero, default);
        Assert.Equal((false, false), (second.IsCompleted, last.IsCompleted));

        oldest.Dispose();
        await second;
        Assert.False(last.IsCompleted);

        middle.Dispose();
        await last;
        Assert.True(youngest.MayWrite(A, A));
    }

    [Fact]
    public void A_claim_holds_up_only_writes_of_its_keys()
    {
        Lose(Begin(), [Key.FromText("shop/a")]);
        var shop = new KeyPrefix(Key.FromText("shop/"));

        Assert.True(Begin().MayWrite(A, A));
        Assert.True(_turns.Begin(shop, Deadline).MayWrite(A, B));
        Assert.False(_turns.Begin(shop, Deadline).MayWrite(B, A));
    }

    [Fact]
    public async Task A_slow_attempt_loses_its_claim()
    {
        var (slow, younger) = (Begin(), Begin());
        Lose(slow, A);
        await slow.WaitAsync(TimeSpan.Zero, default);

        _time.Pass(UpdateTurns.TurnMax - TimeSpan.FromMilliseconds(1));
        Assert.False(younger.MayWrite(A, A));
        _time.Pass(TimeSpan.FromMilliseconds(1));
        Assert.True(younger.MayWrite(A, A));
    }

    [Fact]
    public async Task A_call_waits_for_half_of_its_timeout_or_until_it_is_cancelled()
    {
        var (older, cancelled, patient) = (Begin(), Begin(), Begin());
        Array.ForEach([older, cancelled, patient], call => Lose(call, A));
        var waiting = patient.WaitAsync(TimeSpan.Zero, default);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => cancelled.WaitAsync(TimeSpan.Zero, new(canceled: true)));
        _time.Pass((Deadline / 2) + TimeSpan.FromMilliseconds(1));

        await waiting;
        Assert.True(patient.MayWrite(A, A));
    }

    [Theory]
    [InlineData(false), InlineData(true)]
    public async Task A_claim_ends_although_its_caller_never_goes_on(bool isCancelled)
    {
        var (stopped, younger) = (Begin(), Begin());
        Lose(stopped, A);

        await stopped.WaitAsync(TimeSpan.Zero, new(isCancelled))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _time.Pass(UpdateTurns.TurnMax);

        Assert.True(younger.MayWrite(A, A));
    }

    [Fact]
    public void A_call_with_a_very_short_timeout_makes_its_attempt_at_once()
    {
        Lose(Begin(), A);

        Assert.True(_turns.Begin(null, TimeSpan.FromMilliseconds(50)).MayWrite(A, A));
    }

    [Fact]
    public async Task A_starving_transaction_claims_what_it_writes_or_sees_change_and_releases_that_at_its_end()
    {
        var (whole, attempts) = (new BenchStore(), 0);
        var store = whole.WithPrefix("claims/").WithTimeout(TimeSpan.FromMinutes(1));

        await store.TransactAsync(async transaction =>
        {
            await transaction.GetAsync<int>("settings");
            await transaction.GetAsync<int>("busy");
            transaction.Put("own", await transaction.GetAsync<int>("own") + 1);
            await Task.Delay(++attempts == 1 ? 2 * UpdateReads.StarvesAfter : TimeSpan.Zero);
            if (attempts < 3)
            {
                await store.IncrementAsync("busy");
            }
        });

        Assert.Equal(["claims/own", "claims/busy", "claims/own"], whole.KeysOf(TurnUse.Claim));
        Assert.Equal(["claims/busy", "claims/own"], whole.KeysOf(TurnUse.Release).Order());
    }

    [Fact]
    public async Task A_call_claims_at_the_leader_only_once_it_starves_and_lets_others_pass_if_it_still_loses()
    {
        var (store, call) = (new BenchStore(), Begin());
        using var reads = new UpdateReads(KvStore.Of(store), call);
        Lose(call, A);

        await RetryOftenAsync();
        Assert.Empty(store.KeysOf(TurnUse.Claim));
        _time.Pass(UpdateReads.StarvesAfter);
        await RetryOftenAsync();
        Assert.Equal(UpdateReads.ClaimingAttemptsMax, store.KeysOf(TurnUse.Claim).Count());
        Assert.Single(store.KeysOf(TurnUse.Release));
        Assert.True(Begin().MayWrite(A, A));
        await RetryOftenAsync();
        Assert.Equal(2 * UpdateReads.ClaimingAttemptsMax, store.KeysOf(TurnUse.Claim).Count());

        async Task RetryOftenAsync()
        {
            for (var i = 0; i < 2 * UpdateReads.ClaimingAttemptsMax; i++)
            {
                reads.BeginRetry();
                await reads.ReadAsync(A[0], default);
            }
        }
    }

    [Fact]
    public async Task A_claim_that_is_still_under_way_when_its_call_is_cancelled_is_released_afterwards()
    {
        var (store, call) = (new SlowClaims(), Begin());
        using var cancellation = new CancellationTokenSource();
        var reads = new UpdateReads(KvStore.Of(store), call);
        Lose(call, A);
        _time.Pass(UpdateReads.StarvesAfter);
        reads.BeginRetry();
        var reading = reads.ReadAsync(A[0], cancellation.Token).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
        reads.Dispose();

        store.Claim.SetResult(new NotFound());

        await store.LateRelease.Task.WaitAsync(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task A_call_in_the_callback_of_a_retry_does_not_wait_at_the_leader()
    {
        var (store, attempts) = (new BenchStore(), 0);
        await store.PutAsync("nested", 1);

        await store.TransactAsync(async outer =>
        {
            outer.Put("outer", await outer.GetAsync<int>("outer") + 1);
            await (++attempts == 1
                ? store.IncrementAsync("outer")
                : store.TransactAsync(inner => inner.GetAsync<long>("nested")));
        });
        await store.PutAsync("later", 1);
        await store.TransactAsync(later => later.GetAsync<long>("later"));

        Assert.Equal(2, attempts);
        Assert.Equal(["later"], store.KeysOf(TurnUse.Wait).Except(["outer"]));
    }

    private static void Lose(UpdateTurns.Call call, Key[] keys)
    {
        call.MayWrite(keys, keys);
        call.Lost();
    }

    private UpdateTurns.Call Begin() => _turns.Begin(null, Deadline);

    /// <summary>Answers on the caller's thread.</summary>
    private sealed class BenchStore : IKvStore
    {
        private readonly BankBench _bench = new();
        private readonly List<KvRequest> _requests = [];

        public IEnumerable<string> KeysOf(TurnUse use) =>
            _requests.Where(request => request.Turn?.Use == use).Select(request => request.Key.ToString());

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            lock (_bench)
            {
                _requests.Add(request);
                return Task.FromResult(_bench.Do(request));
            }
        }
    }

    private sealed class ManualTime : TimeProvider
    {
        private readonly List<Alarm> _alarms = [];
        private TimeSpan _now;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            lock (_alarms)
            {
                _alarms.Add(new Alarm(_now + dueTime) { Ring = () => callback(state) });
                return _alarms[^1];
            }
        }

        public void Pass(TimeSpan time)
        {
            lock (_alarms)
            {
                _now += time;
                foreach (var alarm in _alarms.FindAll(alarm => alarm.Due <= _now))
                {
                    alarm.Ring?.Invoke();
                    alarm.Dispose();
                }
            }
        }
    }

    private sealed class Alarm(TimeSpan due) : ITimer
    {
        public TimeSpan Due => due;

        public Action? Ring { get; set; }

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose() => Ring = null;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }

    private sealed class SlowClaims : IKvStore
    {
        public TaskCompletionSource<KvReply> Claim { get; } = new();

        public TaskCompletionSource LateRelease { get; } = new();

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            _ = request.Turn?.Use == TurnUse.Release && Claim.Task.IsCompleted && LateRelease.TrySetResult();
            return request.Turn?.Use == TurnUse.Claim
                ? Claim.Task.WaitAsync(cancellation)
                : Task.FromResult<KvReply>(new NotFound());
        }
    }
}
