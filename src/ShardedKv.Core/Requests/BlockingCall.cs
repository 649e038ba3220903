namespace ShardedKv.Core.Requests;

#pragma warning disable RS0030 // It decides nothing: it waits for the store, as its callers would.
/// <summary>Runs asynchronous code to its end on the calling thread, so that a blocking method needs no thread of the
/// pool. The pool may have none, because all of them may be blocked in such methods.</summary>
/// <remarks>
/// An await continues on the thread that completes its task. So the code stays on the calling thread if it awaits only
/// tasks that this thread completes: those from <see cref="Update"/>, and those that a timer of <see cref="Time"/>
/// ends. A synchronization context would not do, because libraries leave it with <c>ConfigureAwait(false)</c>.
/// Whatever is still under way when the call returns goes on in the pool.
/// </remarks>
internal sealed class BlockingCall : TimeProvider
{
    [ThreadStatic]
    private static BlockingCall? _current;

    private readonly List<(Task Task, Action Continue)> _followed = [];
    private readonly List<CallTimer> _timers = [];

    private BlockingCall()
    {
    }

    /// <summary>Null unless this thread is in a blocking call. Read it again after each await.</summary>
    public static BlockingCall? Current => _current;

    /// <summary>The source of timers for pauses and timeouts. Read it again after each await.</summary>
    public static TimeProvider Time => _current ?? System;

    /// <param name="start">Must call code that the application supplies only through <see cref="Update"/>.</param>
    public static T Run<T>(Func<Task<T>> start) => Finished(start).GetAwaiter().GetResult();

    /// <inheritdoc cref="Run{T}"/>
    public static void Run(Func<Task> start) => Finished(start).GetAwaiter().GetResult();

    /// <summary>Asks a store, whether or not this thread is in a blocking call.</summary>
    public static Task<KvReply> AskAsync(
        IKvStore store, KvRequest request, TimeSpan? deadline, CancellationToken cancellation) =>
        _current is { } call && store is not IServesBlockingCalls
            ? call.FollowAsk(store, request, deadline, cancellation)
            : store.AskAsync(request, deadline, cancellation);

    /// <summary>Like <see cref="CancellationTokenSource.CancelAfter(TimeSpan)"/>, with a timer of <see cref="Time"/>.
    /// </summary>
    /// <param name="time">A test's clock, whose timer is used instead.</param>
    /// <returns>The timer, which the caller disposes; null if the source's own timer is used.</returns>
    public static ITimer? CancelAfter(CancellationTokenSource source, TimeSpan delay, TimeProvider? time = null)
    {
        if ((time ?? _current) is { } clock)
        {
            return clock.CreateTimer(Cancel, source, delay, Timeout.InfiniteTimeSpan);
        }

        source.CancelAfter(delay);
        return null;
    }

    /// <summary>Starts work that another thread finishes, and continues on this thread when it is finished.</summary>
    /// <param name="start">Runs outside the blocking call, so it may itself block on a store's task.</param>
    public Task<T> Update<T>(Func<Task<T>> start)
    {
        Task<T> task;
        try
        {
            _current = null;
            task = start();
        }
        finally
        {
            _current = this;
        }

        if (task.IsCompleted)
        {
            return task;
        }

        var follower = new TaskCompletionSource<T>();
        _followed.Add((task, () => follower.SetFromTask(task)));
        return follower.Task;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(dueTime, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfNotEqual(period, Timeout.InfiniteTimeSpan);
        var timer = new CallTimer(callback, state, dueTime);
        _timers.Add(timer);
        return timer;
    }

    /// <summary>Under another task scheduler, such as an actor's, every await would continue in the pool.</summary>
    private static TTask Finished<TTask>(Func<TTask> start)
        where TTask : Task
    {
        var call = new Task<TTask>(() => new BlockingCall().Finish(start));
        call.RunSynchronously(TaskScheduler.Default);
        return call.GetAwaiter().GetResult();
    }

    private static void Cancel(object? source)
    {
        try
        {
            ((CancellationTokenSource)source!).Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The work has ended on another thread in the same moment.
        }
    }

    private Task<KvReply> FollowAsk(
        IKvStore store, KvRequest request, TimeSpan? deadline, CancellationToken cancellation) =>
        Update(() => store.AskAsync(request, deadline, cancellation));

    private TTask Finish<TTask>(Func<TTask> start)
        where TTask : Task
    {
        // Under a synchronization context, too, every await would continue in the pool.
        var (outer, context) = (_current, SynchronizationContext.Current);
        SynchronizationContext.SetSynchronizationContext(null);
        _current = this;
        try
        {
            var result = start();
            while (!result.IsCompleted)
            {
                Step(result);
            }

            return result;
        }
        finally
        {
            _current = outer;
            SynchronizationContext.SetSynchronizationContext(context);
            LeaveRestToPool();
        }
    }

    /// <summary>Continues after one task or timer, or waits for the next. A reply goes before its timeout.</summary>
    private void Step(Task result)
    {
        if (_followed.FindIndex(static followed => followed.Task.IsCompleted) is >= 0 and var place)
        {
            var finished = _followed[place];
            _followed.RemoveAt(place);
            finished.Continue();
            return;
        }

        _timers.RemoveAll(static timer => timer.IsOver);
        var next = _timers.MinBy(static timer => timer.MillisecondsLeft);
        var wait = next?.MillisecondsLeft ?? Timeout.Infinite;
        if (wait == 0)
        {
            next!.Fire();
        }
        else
        {
            // The thread that completes a task wakes this one, even if the task runs its continuations in the pool.
            Task.WaitAny([result, .. _followed.Select(static followed => followed.Task)], wait);
        }
    }

    private void LeaveRestToPool()
    {
        _timers.ForEach(static timer => timer.LeaveToPool());
        foreach (var (task, next) in _followed)
        {
            _ = task.ContinueWith(_ => next(), TaskScheduler.Default);
        }
    }

    /// <summary>Fires once. Any thread may dispose it.</summary>
    private sealed class CallTimer(TimerCallback callback, object? state, TimeSpan delay) : ITimer
    {
        private readonly long _startedAt = System.GetTimestamp();
        private ITimer? _inPool;
        private int _isOver;

        public bool IsOver => Volatile.Read(ref _isOver) == 1;

        public int MillisecondsLeft => (int)Math.Clamp(
            Math.Ceiling((delay - System.GetElapsedTime(_startedAt)).TotalMilliseconds), 0, int.MaxValue);

        public void Fire()
        {
            if (Interlocked.Exchange(ref _isOver, 1) == 0)
            {
                callback(state);
            }
        }

        public void LeaveToPool() => _inPool = IsOver ? null : System.CreateTimer(
            _ => Fire(), null, TimeSpan.FromMilliseconds(MillisecondsLeft), Timeout.InfiniteTimeSpan);

        /// <returns>False, because the time cannot be changed.</returns>
        public bool Change(TimeSpan dueTime, TimeSpan period) => false;

        public void Dispose()
        {
            Volatile.Write(ref _isOver, 1);
            _inPool?.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}

/// <summary>A store that does its own waiting through the <see cref="BlockingCall"/> in which it is asked.</summary>
internal interface IServesBlockingCalls : IKvStore;
