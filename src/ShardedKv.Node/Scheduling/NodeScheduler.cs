using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace ShardedKv.Node.Scheduling;

/// <summary>A stand-alone node's scheduler, whose thread sleeps until the next job is due.</summary>
/// <remarks>
/// Akka.NET's own scheduler wakes the timer thread and the thread pool at every tick, whether or not a job is due.
/// With it, the threads of an idle node wake more than twice as often, and use 2 to 5 % of a core more. This one keeps
/// its rules: a job runs at the first tick after its time, and a repeated job does not catch up after a pause.
/// Akka.NET creates it by the name in stand-alone.conf. Users may have copied that line, so the name must not change.
/// </remarks>
internal sealed class NodeScheduler : SchedulerBase, IDisposable
{
    private const string TickSetting = "akka.scheduler.tick-duration";

    private static readonly TimeSpan TickMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan SleepMax = TimeSpan.FromHours(1);

    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly TimeSpan _shutdownTimeout;
    private readonly Thread _thread;

    // This is also the monitor that guards itself and _isStopped.
    private readonly JobQueue _jobs;
    private bool _isStopped;

    public NodeScheduler(Config config, ILoggingAdapter log)
        : base(config, log)
    {
        var tick = config.GetTimeSpan(TickSetting);
        ArgumentOutOfRangeException.ThrowIfLessThan(tick, TickMin, TickSetting);
        _shutdownTimeout = config.GetTimeSpan("akka.scheduler.shutdown-timeout");
        _jobs = new JobQueue(tick);
        _thread = new Thread(RunJobs) { IsBackground = true, Name = "sharded-kv.scheduler" };
        _thread.UnsafeStart();
    }

    public override TimeSpan MonotonicClock => HighResMonotonicClock;

    public override TimeSpan HighResMonotonicClock => Stopwatch.GetElapsedTime(_startedAt);

    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow;

    /// <summary>Runs each remaining job once more, because Akka's dispatchers are shut down by such jobs.</summary>
    public void Dispose()
    {
        lock (_jobs)
        {
            _isStopped = true;
            Monitor.Pulse(_jobs);
        }

        if (Thread.CurrentThread != _thread && !_thread.Join(_shutdownTimeout))
        {
            Log.Warning("The scheduler did not finish its jobs within {0}.", _shutdownTimeout);
        }
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Add(new(() => receiver.Tell(message, sender), null, cancelable), delay);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        ICanTell receiver,
        object message,
        IActorRef sender,
        ICancelable cancelable) =>
        Add(new(() => receiver.Tell(message, sender), interval, cancelable), initialDelay);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Add(new(action, null, cancelable), delay);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Add(new(action.Run, null, cancelable), delay);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Add(new(action, interval, cancelable), initialDelay);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Add(new(action.Run, interval, cancelable), initialDelay);

    private void Add(ScheduledJob job, TimeSpan delay)
    {
        lock (_jobs)
        {
            if (_isStopped)
            {
                throw new SchedulerException("The scheduler has been shut down.");
            }

            if (_jobs.Add(job, HighResMonotonicClock, delay))
            {
                Monitor.Pulse(_jobs);
            }
        }
    }

    private void RunJobs()
    {
        while (WaitForJob() is { } job)
        {
            try
            {
                Repeat(job);
                job.Run();
            }
            catch (SchedulerException)
            {
                // The job has tried to schedule another one during the shutdown.
            }
            catch (Exception failure)
            {
                Report(failure);
            }
        }
    }

    /// <returns>Null once the scheduler has been stopped and has no job left.</returns>
    private ScheduledJob? WaitForJob()
    {
        lock (_jobs)
        {
            while (!_isStopped)
            {
                var now = HighResMonotonicClock;
                if (_jobs.Take(now) is { } job)
                {
                    return job;
                }

                var sleep = _jobs.NextDue - now is { } left && left < SleepMax ? left : SleepMax;
                Monitor.Wait(_jobs, (int)Math.Ceiling(sleep.TotalMilliseconds));
            }

            return _jobs.Take(TimeSpan.MaxValue);
        }
    }

    private void Repeat(ScheduledJob job)
    {
        lock (_jobs)
        {
            if (job.Interval is { } interval && !_isStopped)
            {
                _jobs.Add(job, HighResMonotonicClock, interval);
            }
        }
    }

    private void Report(Exception failure)
    {
        try
        {
            Log.Error(failure, "A scheduled job has failed.");
        }
        catch (OutOfMemoryException)
        {
            // An exception on this thread would end the process.
        }
    }
}
