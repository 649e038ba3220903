namespace ShardedKv.Storage.Logs.Writing;

/// <summary>The bounded, thread-safe queue of calls for the writer thread, which takes all of them at once.</summary>
internal sealed class LogQueue(string path, SegmentedLogOptions options)
{
    private readonly object gate = new();
    private List<LogItem> waiting = [];
    private long bytes;
    private bool closed;

    /// <summary>The number of queued calls.</summary>
    public int Count
    {
        get
        {
            lock (gate)
            {
                return waiting.Count;
            }
        }
    }

    /// <summary>Whether the queue holds at most this many calls and bytes.</summary>
    public bool HoldsAtMost(int callsMax, long bytesMax)
    {
        lock (gate)
        {
            return waiting.Count <= callsMax && bytes <= bytesMax;
        }
    }

    /// <summary>Queues the item, or fails it if the queue is full or closed.</summary>
    /// <param name="wakesWriter">If it is false, the caller must call <see cref="WakeWriter"/> soon.</param>
    public void Add(LogItem item, bool wakesWriter = true)
    {
        LogException refusal;
        lock (gate)
        {
            if (!closed && waiting.Count < options.QueueMax && bytes < options.QueueBytesMax)
            {
                waiting.Add(item);
                bytes += item.Bytes;
                if (wakesWriter)
                {
                    Monitor.Pulse(gate);
                }

                return;
            }

            refusal = closed
                ? new LogException(LogFailure.Stopped, path, "it is closed", "Open it again")
                : new LogException(
                    LogFailure.QueueFull, path,
                    $"the queue is full: {waiting.Count} calls with {bytes} bytes are waiting for the disk",
                    "Reduce the write rate, or use a faster disk");
        }

        item.Fail(refusal);
    }

    public void WakeWriter()
    {
        lock (gate)
        {
            if (waiting.Count > 0)
            {
                Monitor.Pulse(gate);
            }
        }
    }

    /// <summary>Takes all queued items, by clearing the caller's list and swapping it with the queue's.</summary>
    /// <param name="wait">Whether to wait for the first item.</param>
    /// <returns>False when the queue is closed and empty.</returns>
    public bool Take(ref List<LogItem> taken, bool wait)
    {
        taken.Clear();
        lock (gate)
        {
            while (wait && waiting.Count == 0 && !closed)
            {
                Monitor.Wait(gate);
            }

            (taken, waiting) = (waiting, taken);
            bytes = 0;
            return taken.Count > 0 || !closed;
        }
    }

    /// <returns>False if no item arrived before the timeout.</returns>
    public bool WaitForItem(TimeSpan patience)
    {
        lock (gate)
        {
            return waiting.Count > 0 || closed || Monitor.Wait(gate, patience);
        }
    }

    public void Close()
    {
        lock (gate)
        {
            closed = true;
            Monitor.Pulse(gate);
        }
    }
}
