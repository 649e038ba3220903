namespace ShardedKv.Actors.Scheduling;

/// <summary>Scheduled jobs, in the order in which they are due. It is not thread-safe.</summary>
/// <param name="tick">Times are rounded up to a multiple of this, so that one wake-up serves several jobs.</param>
internal sealed class JobQueue(TimeSpan tick)
{
    /// <summary>A queue shorter than this is not searched for cancelled jobs.</summary>
    public const int SweepCountMin = 1024;

    private PriorityQueue<ScheduledJob, (TimeSpan Due, long Order)> _jobs = new();
    private long _added;
    private int _sweepCount = SweepCountMin;

    public int Count => _jobs.Count;

    /// <summary>Null if the queue is empty.</summary>
    public TimeSpan? NextDue => _jobs.TryPeek(out _, out var place) ? place.Due : null;

    /// <summary>Any thread may call this.</summary>
    public TimeSpan DueAfter(TimeSpan now, TimeSpan delay) =>
        TimeSpan.FromTicks((((Math.Min(delay.Ticks, long.MaxValue / 2) + now.Ticks) / tick.Ticks) + 1) * tick.Ticks);

    public void Add(ScheduledJob job, TimeSpan due)
    {
        if (_jobs.Count >= _sweepCount)
        {
            Sweep();
        }

        _jobs.Enqueue(job, (due, _added++));
    }

    /// <returns>The first job that is due and not cancelled, or null.</returns>
    public ScheduledJob? Take(TimeSpan now)
    {
        while (_jobs.TryPeek(out var job, out var place) && (place.Due <= now || job.IsCancelled))
        {
            _jobs.Dequeue();
            if (!job.IsCancelled)
            {
                return job;
            }
        }

        return null;
    }

    /// <summary>Most timeouts are cancelled long before they are due, and would hold their memory until then.</summary>
    private void Sweep()
    {
        _jobs = new(_jobs.UnorderedItems.Where(item => !item.Element.IsCancelled));
        _sweepCount = Math.Max(SweepCountMin, 2 * _jobs.Count);
    }
}
