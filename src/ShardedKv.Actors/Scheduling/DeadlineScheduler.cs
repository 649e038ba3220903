using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace ShardedKv.Actors.Scheduling;

/// <summary>A scheduler whose thread sleeps until the next job is due.</summary>
/// <remarks>
/// Akka.NET's own scheduler wakes the timer thread and the thread pool at every tick, whether or not a job is due. On
/// an idle node, that costs about as much as the store's work. This one keeps its rules: a job runs at the first tick
/// after its time, a repeated job does not catch up after a pause, and callers do not wait for each other.
/// </remarks>
internal class DeadlineScheduler : SchedulerBase, IDisposable
{
    /// <summary>The HOCON that has an actor system use it.</summary>
    public const string Setting =
        "akka.scheduler.implementation = \"ShardedKv.Actors.Scheduling.DeadlineScheduler, ShardedKv.Actors\"";

    /// <summary>So many new jobs wake the thread, even if none is due soon. It then drops the cancelled ones.</summary>
    private const int NewJobsMax = 1024;

    private const string TickSetting = "akka.scheduler.tick-duration";

    private static readonly TimeSpan TickMin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan SleepMax = TimeSpan.FromHours(1);

    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly TimeSpan _shutdownTimeout;
    private readonly Thread _thread;
    private readonly ConcurrentQueue<(ScheduledJob Job, TimeSpan Due)> _new = new();

    // Only the thread changes it. It is also the monitor on which the thread sleeps.
    private readonly JobQueue _jobs;
    private volatile bool _isStopped;
    private int _added;

    // In ticks of the monotonic clock; 0 while the thread is awake.
    private long _sleepsUntil;

    public DeadlineScheduler(Config config, ILoggingAdapter log)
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
        if (_isStopped)
        {
            throw new SchedulerException("The scheduler has been shut down.");
        }

        var due = _jobs.DueAfter(HighResMonotonicClock, delay);
        _new.Enqueue((job, due));
        if (Interlocked.Increment(ref _added) % NewJobsMax == 0 || due.Ticks < Volatile.Read(ref _sleepsUntil))
        {
            lock (_jobs)
            {
                _sleepsUntil = 0;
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
        while (true)
        {
            var isStopped = _isStopped;
            TakeNewJobs(isStopped ? int.MaxValue : NewJobsMax);
            var now = HighResMonotonicClock;
            if (_jobs.Take(isStopped ? TimeSpan.MaxValue : now) is var job && (job is not null || isStopped))
            {
                return job;
            }

            Sleep(_jobs.NextDue - now is { } time && time < SleepMax ? time : SleepMax, now);
        }
    }

    /// <param name="countMax">Keeps a flood of new jobs from holding up those that are due.</param>
    private void TakeNewJobs(int countMax)
    {
        try
        {
            for (; countMax > 0 && _new.TryPeek(out var next); countMax--)
            {
                _jobs.Add(next.Job, next.Due);
                _new.TryDequeue(out _);
            }
        }
        catch (OutOfMemoryException)
        {
            // The job stays for the next round. An exception on this thread would end the process, and without a pause
            // the thread would spin until memory is free.
            Thread.Sleep(TickMin);
        }
    }

    private void Sleep(TimeSpan time, TimeSpan now)
    {
        lock (_jobs)
        {
            // Whoever adds a job after this fence sees the time, and whatever was added before it is seen here.
            Interlocked.Exchange(ref _sleepsUntil, (now + time).Ticks);
            if (_new.IsEmpty && !_isStopped)
            {
                Monitor.Wait(_jobs, (int)Math.Ceiling(time.TotalMilliseconds));
            }

            _sleepsUntil = 0;
        }
    }

    private void Repeat(ScheduledJob job)
    {
        if (job.Interval is { } interval && !_isStopped)
        {
            _jobs.Add(job, _jobs.DueAfter(HighResMonotonicClock, interval));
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
