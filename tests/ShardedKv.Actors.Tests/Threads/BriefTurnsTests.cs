using System.Collections.Concurrent;
using Akka.Dispatch;
using ShardedKv.Actors.Threads;

namespace ShardedKv.Actors.Tests.Threads;

/// <summary>The thread pool applies small entries, but a slow disk cannot take the pool away from others.</summary>
/// <remarks>Other tests in this process keep reserve threads running. If the pool is late, one of those passes a turn
/// on to the disk threads, so these tests offer their turn again until the pool has run it.</remarks>
public sealed class BriefTurnsTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly Clock _time = new();
    private readonly BlockingCollection<bool> _ranInPool = [];
    private readonly BriefTurns _turns;

    public BriefTurnsTests() => _turns = new BriefTurns(_ => _ranInPool.Add(false), atOnceMax: 1, _time);

    public void Dispose() => _ranInPool.Dispose();

    [Fact]
    public void Only_a_turn_that_is_expected_to_be_brief_is_taken()
    {
        var turn = new ActionRunnable(() => _ranInPool.Add(true));

        Assert.False(_turns.TryTake(turn));
        using (BriefTurns.Expect(isBrief: false))
        {
            Assert.False(_turns.TryTake(turn));
        }

        RunInPool(() => { });
        Assert.False(_turns.TryTake(turn));
    }

    [Fact]
    public void A_turn_that_waits_for_the_disk_keeps_others_out_of_the_pool_until_a_pause_after_its_end()
    {
        using var disk = new ManualResetEventSlim();
        RunInPool(() => disk.Wait(Patience));
        Assert.False(Offer(() => { }));

        _time.Advance(2 * BriefTurns.TurnTimeMax);
        disk.Set();
        Assert.True(SpinWait.SpinUntil(() => _turns.Running == 0, Patience));
        Assert.False(Offer(() => { }));

        _time.Advance(BriefTurns.Pause);
        Assert.True(Offer(() => { }));
        Assert.True(_ranInPool.TryTake(out _, Patience));
    }

    [Fact]
    public void A_machine_with_one_processor_keeps_its_pool_free()
    {
        using var brief = BriefTurns.Expect(isBrief: true);

        Assert.False(new BriefTurns(_ => { }, atOnceMax: 0, _time).TryTake(new ActionRunnable(() => { })));
    }

    private bool Offer(Action work)
    {
        using var brief = BriefTurns.Expect(isBrief: true);
        return _turns.TryTake(new ActionRunnable(() =>
        {
            _ranInPool.Add(Thread.CurrentThread.IsThreadPoolThread);
            work();
        }));
    }

    private void RunInPool(Action work)
    {
        for (var (attempts, hasRun) = (0, false); !hasRun; attempts++)
        {
            Assert.InRange(attempts, 0, 1_000);
            _time.Advance(BriefTurns.Pause);
            Assert.True(Offer(work));
            Assert.True(_ranInPool.TryTake(out hasRun, Patience));
        }
    }

    private sealed class Clock : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Volatile.Read(ref _ticks);

        public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);
    }
}
