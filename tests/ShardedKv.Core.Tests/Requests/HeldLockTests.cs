using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Tests.Requests;

/// <summary>A lock of 30 seconds, in a time that passes only when its holder waits.</summary>
public sealed class HeldLockTests
{
    private static readonly AcquireLock Request = new(Key.FromText("nightly"), LockHolder.New(), TimeSpan.FromSeconds(30));
    private static readonly LockHeld Held = new(new LockToken(Request.Key, 1), Request.For);

    private readonly JumpingTime _time = new();

    [Fact]
    public async Task It_is_renewed_in_a_third_of_its_time_and_lost_as_soon_as_the_store_says_so()
    {
        var store = new Renewals(_time, count => count < 4 ? Held : new LockLost());

        Assert.Equal(40, await LostAtAsync(store));
        Assert.Equal([10, 20, 30, 40], store.Seconds);
    }

    [Fact]
    public async Task Who_cannot_renew_it_goes_on_trying_and_is_told_a_tenth_of_its_time_before_somebody_else_can_have_it()
    {
        var store = new Renewals(_time, count => count == 1 ? Held : new Unavailable("an election"));

        Assert.Equal(10 + 27, await LostAtAsync(store));
        Assert.Equal([10, .. Enumerable.Range(20, 17)], store.Seconds);
    }

    [Fact]
    public async Task Slow_renewals_shorten_the_pause_between_them()
    {
        var store = new Renewals(_time, count =>
        {
            _time.Pass(TimeSpan.FromSeconds(count == 1 ? 4 : 12));
            return count < 4 ? Held : new LockLost();
        });

        await LostAtAsync(store);

        Assert.Equal([10, 20, 32, 44], store.Seconds);
    }

    [Fact]
    public async Task It_is_lost_at_once_when_the_machine_wakes_from_a_long_sleep()
    {
        var time = new SleepingTime();
        await using var asked = new HeldLock(new Renewals(_time, _ => Held), Request, Held, asked: 0, time);
        await using var watched = new HeldLock(new Renewals(_time, _ => Held), Request, Held, asked: 0, time);
        var lost = Task.Delay(Timeout.Infinite, watched.Lost);

        time.Slept = TimeSpan.FromHours(1);

        Assert.True(asked.Lost.IsCancellationRequested);
        await Assert.ThrowsAsync<TaskCanceledException>(() => lost.WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.InRange(time.LongestTimer, TimeSpan.Zero, WakingTime.LookMax);
    }

    private async Task<int> LostAtAsync(Renewals store)
    {
        await using var held = new HeldLock(store, Request, Held, asked: 0, _time);
        var lost = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var told = held.Lost.Register(lost.SetResult);
        await lost.Task.WaitAsync(TimeSpan.FromSeconds(30));
        return _time.Seconds;
    }

    /// <summary>Its timestamps jump with a sleep, and its timers do not.</summary>
    private sealed class SleepingTime : TimeProvider
    {
        public TimeSpan Slept { get; set; }

        public TimeSpan LongestTimer { get; private set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Slept.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            LongestTimer = dueTime > LongestTimer ? dueTime : LongestTimer;
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }

    /// <param name="answer">To the first renewal, the second, and so on.</param>
    private sealed class Renewals(JumpingTime time, Func<int, KvReply> answer) : IKvStore
    {
        public List<int> Seconds { get; } = [];

        public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            if (request is not RenewLock)
            {
                return Task.FromResult<KvReply>(new NotFound());
            }

            Seconds.Add(time.Seconds);
            return Task.FromResult(answer(Seconds.Count));
        }
    }
}
