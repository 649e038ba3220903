using System.Collections.Concurrent;
using Akka.Dispatch;
using ShardedKv.Actors.Threads;

namespace ShardedKv.Actors.Tests.Threads;

/// <summary>Links and replicas do not wait for a thread that the region keeps.</summary>
public sealed class ReserveThreadTests
{
    [Fact]
    public void Turns_that_wait_behind_a_long_one_are_taken_over_and_run_once()
    {
        var replica = new BackupTicks(TimeSpan.FromHours(1), () => { });
        using var runs = new CountdownEvent(2);
        try
        {
            using var stretch = RequestThreads.Begin();
            RequestThreads.Run(new ActionRunnable(() => runs.Signal()));
            using var turn = RequestThreads.BeginLongTurn();
            RequestThreads.Run(new ActionRunnable(() => runs.Signal()));

            // A third signal would throw when the stretch ends.
            Assert.True(runs.Wait(TimeSpan.FromSeconds(20)));
        }
        finally
        {
            replica.Stop();
        }
    }

    [Fact]
    public void An_idle_actor_gets_a_beat_for_each_period_until_its_timer_ticks_again()
    {
        var replica = new BackupTicks(TimeSpan.Zero, () => { });
        var (period, beats) = (TimeSpan.FromDays(36_500), 0);
        try
        {
            Assert.True(replica.TryBeat(period, () => beats++));
            var due = replica.NextLook(BackupTicks.Now, pauseMin: 0);

            Assert.False(replica.BeatIfDue(due - 1));
            Assert.True(replica.BeatIfDue(due));
            Assert.False(replica.BeatIfDue(due + 1));
            Assert.True(replica.BeatIfDue(due + (10 * (long)period.TotalMilliseconds)));
            replica.TimerHasTicked();
            Assert.False(replica.BeatIfDue(long.MaxValue));
            Assert.Equal(2, beats);
        }
        finally
        {
            replica.Stop();
        }
    }

    [Fact]
    public void Beats_need_no_thread_of_the_pool()
    {
        var replica = new BackupTicks(TimeSpan.Zero, () => { });
        var threads = new BlockingCollection<bool>();
        try
        {
            Assert.True(replica.TryBeat(
                TimeSpan.FromMilliseconds(10), () => threads.Add(Thread.CurrentThread.IsThreadPoolThread)));

            Assert.True(threads.TryTake(out var isOfPool, TimeSpan.FromSeconds(20)));
            Assert.False(isOfPool);
        }
        finally
        {
            replica.Stop();
        }
    }
}
