using Akka.Actor;
using ShardedKv.Actors.Scheduling;

namespace ShardedKv.Actors.Tests.Scheduling;

public sealed class JobQueueTests
{
    private readonly JobQueue _queue = new(tick: Ms(10));

    [Fact]
    public void A_job_is_due_at_the_first_tick_after_its_time()
    {
        var job = Job();
        Add(job, now: Ms(3), delay: Ms(20));

        Assert.Equal(Ms(30), _queue.NextDue);
        Assert.Null(_queue.Take(Ms(29)));
        Assert.Same(job, _queue.Take(Ms(30)));
        Assert.Null(_queue.NextDue);
    }

    [Fact]
    public void Jobs_of_one_tick_keep_their_order()
    {
        var jobs = Enumerable.Range(0, 3 * JobQueue.SweepCountMin).Select(_ => Job()).ToList();
        jobs.ForEach(job => Add(job, Ms(0), Ms(5)));

        Assert.All(jobs, job => Assert.Same(job, _queue.Take(Ms(10))));
    }

    [Fact]
    public void The_longest_delay_does_not_overflow()
    {
        Add(Job(), TimeSpan.FromDays(1), TimeSpan.MaxValue);

        Assert.Null(_queue.Take(TimeSpan.FromDays(365_000)));
    }

    [Fact]
    public void Cancelled_jobs_are_never_taken_and_do_not_pile_up()
    {
        var (kept, cancelled) = (Job(), Job() with { Cancelable = Cancelable.CreateCanceled() });
        Add(kept, Ms(0), Ms(100));

        for (var count = 0; count < 10 * JobQueue.SweepCountMin; count++)
        {
            Add(cancelled, Ms(0), Ms(60_000));
        }

        Assert.InRange(_queue.Count, 1, JobQueue.SweepCountMin);
        Assert.Same(kept, _queue.Take(TimeSpan.MaxValue));
        Assert.Null(_queue.Take(TimeSpan.MaxValue));
    }

    private void Add(ScheduledJob job, TimeSpan now, TimeSpan delay) => _queue.Add(job, _queue.DueAfter(now, delay));

    private static ScheduledJob Job() => new(() => { }, Interval: null, Cancelable: null);

    private static TimeSpan Ms(int count) => TimeSpan.FromMilliseconds(count);
}
