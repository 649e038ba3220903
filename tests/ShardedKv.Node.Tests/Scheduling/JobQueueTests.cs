using Akka.Actor;
using ShardedKv.Node.Scheduling;

namespace ShardedKv.Node.Tests.Scheduling;

public sealed class JobQueueTests
{
    private readonly JobQueue _queue = new(tick: Ms(10));

    [Fact]
    public void A_job_is_due_at_the_first_tick_after_its_time()
    {
        var job = Job();
        _queue.Add(job, now: Ms(3), delay: Ms(20));

        Assert.Equal(Ms(30), _queue.NextDue);
        Assert.Null(_queue.Take(Ms(29)));
        Assert.Same(job, _queue.Take(Ms(30)));
        Assert.Null(_queue.NextDue);
    }

    [Fact]
    public void Jobs_of_one_tick_keep_their_order()
    {
        var jobs = Enumerable.Range(0, 3 * JobQueue.SweepCountMin).Select(_ => Job()).ToList();
        jobs.ForEach(job => _queue.Add(job, Ms(0), Ms(5)));

        Assert.All(jobs, job => Assert.Same(job, _queue.Take(Ms(10))));
    }

    [Fact]
    public void Only_a_job_that_is_due_before_all_others_is_reported_as_first()
    {
        int[] delays = [50, 80, 51, 20];

        Assert.Equal([true, false, false, true], delays.Select(delay => _queue.Add(Job(), Ms(0), Ms(delay))));
    }

    [Fact]
    public void The_longest_delay_does_not_overflow()
    {
        _queue.Add(Job(), TimeSpan.FromDays(1), TimeSpan.MaxValue);

        Assert.Null(_queue.Take(TimeSpan.FromDays(365_000)));
    }

    [Fact]
    public void Cancelled_jobs_are_never_taken_and_do_not_pile_up()
    {
        var (kept, cancelled) = (Job(), Job() with { Cancelable = Cancelable.CreateCanceled() });
        _queue.Add(kept, Ms(0), Ms(100));

        for (var count = 0; count < 10 * JobQueue.SweepCountMin; count++)
        {
            _queue.Add(cancelled, Ms(0), Ms(60_000));
        }

        Assert.InRange(_queue.Count, 1, JobQueue.SweepCountMin);
        Assert.Same(kept, _queue.Take(TimeSpan.MaxValue));
        Assert.Null(_queue.Take(TimeSpan.MaxValue));
    }

    private static ScheduledJob Job() => new(() => { }, Interval: null, Cancelable: null);

    private static TimeSpan Ms(int count) => TimeSpan.FromMilliseconds(count);
}
