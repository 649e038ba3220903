namespace ShardedKv.Backups.Tests.Model;

/// <summary>Runs activities on real threads, but only one at a time, so that a seed decides their order.</summary>
internal sealed class Interleaving(Random random)
{
    private static readonly TimeSpan HangTime = TimeSpan.FromMinutes(2);

    private readonly Signal _returned = new();
    private readonly List<Activity> _waiting = [];
    private Activity? _running;

    /// <summary>The real time since the run began, which no machine can read.</summary>
    public TimeSpan Now { get; set; }

    public bool IsIdle => _waiting.Count == 0;

    public TimeSpan NextWaking => IsIdle ? TimeSpan.MaxValue : _waiting.Min(activity => activity.WakesAt);

    /// <summary>Returns when the activity sleeps for the first time, or is done.</summary>
    public Task Start(Func<Task> work)
    {
        var activity = _running = new Activity();
        activity.Work = Task.Run(work);
        _ = activity.Work.ContinueWith(
            _ => _returned.Release(), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        WaitFor(activity);
        return activity.Work;
    }

    /// <summary>Lets the others run. Outside an activity it does nothing.</summary>
    public void Sleep(TimeSpan time)
    {
        if (_running is { } activity)
        {
            activity.WakesAt = Now + time;
            _waiting.Add(activity);
            _returned.Release();
            activity.Turn.Wait(Timeout.InfiniteTimeSpan);
        }
    }

    public void ResumeOne()
    {
        if (_waiting.FindAll(activity => activity.WakesAt <= Now) is [_, ..] ready)
        {
            var activity = _running = ready[random.Next(ready.Count)];
            _waiting.Remove(activity);
            activity.Turn.Release();
            WaitFor(activity);
        }
    }

    private void WaitFor(Activity activity)
    {
        Assert.True(_returned.Wait(HangTime), "an activity neither ends nor calls the target");
        _running = null;
        if (activity.Work.IsCompleted)
        {
            activity.Work.GetAwaiter().GetResult();
        }
    }

    /// <summary>Unlike a semaphore it does not spin, which would keep the core from the thread that it waits for.
    /// </summary>
    private sealed class Signal
    {
        private readonly ManualResetEventSlim _event = new(initialState: false, spinCount: 0);

        public void Release() => _event.Set();

        public bool Wait(TimeSpan limit)
        {
            var isSet = _event.Wait(limit);
            _event.Reset();
            return isSet;
        }
    }

    private sealed class Activity
    {
        public Signal Turn { get; } = new();

        public Task Work { get; set; } = Task.CompletedTask;

        public TimeSpan WakesAt { get; set; }
    }
}
