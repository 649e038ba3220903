namespace ShardedKv.Storage.Stores;

/// <summary>The thread of a store's flusher, which ends while the store is idle and starts again when there is work.
/// Thread-safe.</summary>
/// <remarks>A process can be unable to start a thread for a while. The flush then waits, which loses nothing, because
/// whatever is not flushed is in the journal. Closing needs no new thread.</remarks>
/// <param name="run">Returns when the store has ended, or after it has called <see cref="Park"/>.</param>
/// <param name="start">Starts a thread.</param>
internal sealed class FlusherThread(string name, ThreadStart run, Action<Thread> start)
{
    private static readonly TimeSpan StartRetryPause = TimeSpan.FromMilliseconds(250);

    private readonly Lock gate = new();
    private Thread? thread;
    private bool isRetrying;
    private bool isFinishing;

    /// <summary>Starts the thread unless it runs. If that fails, it tries again until <see cref="Finish"/>.</summary>
    public void Wake()
    {
        lock (gate)
        {
            if (!isRetrying && !TryStart())
            {
                _ = RetryAsync();
            }
        }
    }

    /// <summary>The thread calls this as the last thing before it ends for lack of work.</summary>
    public void Park()
    {
        lock (gate)
        {
            thread = null;
        }
    }

    /// <summary>Waits for the thread's end. If there is no thread, the caller does what is left. The store's queue must
    /// be closed, so that the flusher does not park again.</summary>
    public void Finish()
    {
        Thread? running;
        lock (gate)
        {
            (running, isFinishing) = (thread, true);
        }

        if (running is null)
        {
            run();
        }
        else
        {
            running.Join();
        }
    }

    /// <returns>False if a thread is needed and could not be started.</returns>
    private bool TryStart()
    {
        try
        {
            if (thread is null && !isFinishing)
            {
                var next = new Thread(run) { IsBackground = true, Name = name };
                start(next);
                thread = next;
            }

            return true;
        }
        catch (Exception shortage) when (shortage is OutOfMemoryException or ThreadStartException)
        {
            return false;
        }
    }

    private async Task RetryAsync()
    {
        isRetrying = true;
        try
        {
            await Task.Delay(StartRetryPause).ConfigureAwait(false);
        }
        finally
        {
            // If even the timer has failed, the next wake tries again.
            lock (gate)
            {
                isRetrying = false;
            }
        }

        Wake();
    }
}
