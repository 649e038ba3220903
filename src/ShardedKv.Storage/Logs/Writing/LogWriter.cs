using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Index;
using ShardedKv.Storage.Logs.Recovery;

namespace ShardedKv.Storage.Logs.Writing;

/// <summary>
/// Runs the log's only writer thread, which implements group commit: it takes all queued calls, stores them with one
/// write and one sync, and then completes them.
/// </summary>
/// <remarks>
/// <para>Each iteration takes the whole queue, adds the calls to a batch in order, commits the batch, and does one step
/// of cleaning if that is due. Calls that exceed the batch limit or the segment go into further batches. Each batch is
/// synced before the next is written, which recovery relies on. That costs no throughput, because new calls queue up
/// meanwhile. No call succeeds before its records are synced, and once the log has stopped, new calls fail.</para>
/// <para>Handing a call to this thread and back adds about 20 microseconds to a commit, so a sequential caller reaches
/// 85 % of a bare loop of writes and syncs. Spinning for the next call gains nothing measurable and occupies a core.
/// Running task continuations on this thread would save a thread switch, but would deadlock if one of them closed the
/// log.</para>
/// </remarks>
internal sealed class LogWriter : IDisposable
{
    /// <summary>After this long without a call, the batch's buffer shrinks to its initial size.</summary>
    private static readonly TimeSpan BufferIdleMax = TimeSpan.FromSeconds(10);

    private readonly StreamIndex index;
    private readonly SegmentedLogOptions options;
    private readonly LogQueue queue;
    private readonly LogAppender appender;
    private readonly LogBatch batch;
    private readonly LogCleaner cleaner;
    private readonly AppendOrder order;
    private readonly string path;
    private readonly Thread thread;
    private readonly List<LogItem> inBatch = [];
    private readonly List<LogItem> settling = [];
    private List<LogItem> items = [];
    private bool isStarted;

    public LogWriter(ILogFiles files, SegmentedLogOptions options, RecoveredLog recovered)
    {
        this.options = options;
        index = recovered.Index;
        path = files.PathOf("");
        queue = new LogQueue(path, options);
        appender = new LogAppender(files, options, recovered);
        batch = new LogBatch(index.NewestSegment, recovered.Definitions);
        cleaner = new LogCleaner(files, options, index, appender);
        order = new AppendOrder(index, path);
        thread = new Thread(Run) { IsBackground = true, Name = "log-writer" };
    }

    public LogAppender Appender => appender;

    public Action? BeforeBatch { get; set; }

    public void Start()
    {
        thread.Start();
        isStarted = true;
    }

    /// <summary>
    /// Runs one iteration of the writer's loop. Tests call it directly instead of <see cref="Start"/>.
    /// </summary>
    /// <returns>False once the queue is closed and empty.</returns>
    public bool RunOnce(bool wait)
    {
        var mayWait = wait && !cleaner.IsDue;
        if (mayWait && batch.HasGrown && !queue.WaitForItem(BufferIdleMax))
        {
            batch.Shrink();
        }

        if (!queue.Take(ref items, mayWait))
        {
            return false;
        }

        BeforeBatch?.Invoke();
        items.ForEach(Handle);
        Commit();
        Clean();
        return true;
    }

    public LogQueue Queue => queue;

    /// <summary>See <see cref="SegmentedLog.WrapCompletions"/>.</summary>
    public Action<Action> WrapCompletions { get; set; } = static answer => answer();

    /// <summary>Closes the queue, waits for the thread to finish the queued calls, and closes the files.</summary>
    public void Dispose()
    {
        queue.Close();
        if (isStarted)
        {
            thread.Join();
        }

        cleaner.Dispose();
        appender.Dispose();
    }

    private void Run()
    {
        try
        {
            while (RunOnce(wait: true))
            {
            }
        }
        catch (Exception mistake)
        {
            // This is a bug or a lack of memory. The thread stays to fail all present and future calls, so that no
            // caller waits forever.
            appender.Stop(new LogException(
                LogFailure.Stopped, path, $"the writer stopped: {mistake.Message}", "Open it again", mistake));
            inBatch.ForEach(item => item.Fail(appender.Failure!));
            do
            {
                items.ForEach(item => item.Fail(appender.Failure!));
            }
            while (queue.Take(ref items, wait: true));
        }
    }

    private void Handle(LogItem item)
    {
        if (appender.Failure is { } failure)
        {
            item.Fail(LogException.Stopped(failure));
            return;
        }

        switch (item)
        {
            case AppendItem append:
                Append(append);
                break;
            case DeleteItem delete:
                Delete(delete);
                break;
            case SaveSpaceItem save:
                appender.SavesSpace = save.IsOn;
                cleaner.Unblock();
                item.Succeed(index);
                break;
            case SettledItem:
                settling.Add(item);
                break;
            default:
                inBatch.Add(item);
                break;
        }
    }

    private void Append(AppendItem item)
    {
        if (order.Validate(item) is { } fault)
        {
            item.Fail(fault);
            return;
        }

        if (item.Writes.Count == 0)
        {
            inBatch.Add(item);
        }

        foreach (var write in item.Writes)
        {
            var stream = index.StreamOf(write.PersistenceId);
            if (!TryEnsureCapacity(item, SegmentedLog.SizeOf(write), options.DeletionReserve))
            {
                // Later writes of these persistence ids must not be stored without this one.
                order.Refuse(item);
                return;
            }

            if (stream.IsRefused)
            {
                // The batch that was just flushed has failed, and held an earlier write of this persistence id.
                item.Fail(order.GapError(write));
                order.Refuse(item);
                return;
            }

            foreach (var logEvent in write.Events)
            {
                batch.Event(stream, logEvent);
            }
        }
    }

    private void Delete(DeleteItem item)
    {
        var stream = index.StreamOf(item.PersistenceId);
        var upTo = Math.Min(item.UpTo, stream.PendingHighest);
        if (upTo <= stream.PendingDeleted)
        {
            inBatch.Add(item);
        }
        else if (TryEnsureCapacity(item, LogBatch.StateSize(stream), 0))
        {
            batch.State(stream, upTo, stream.PendingHighest);
        }
    }

    // Prepares a batch that can take the bytes. It first commits the current batch or starts a new segment if
    // necessary. If it returns false, the item has been failed.
    private bool TryEnsureCapacity(LogItem item, long bytes, int reserve)
    {
        var full = batch.RecordsEnd + bytes > options.BatchBytesMax || !appender.HasCapacity(batch, bytes, reserve);
        if (full && !batch.IsEmpty)
        {
            if (inBatch.Count > 0 && inBatch[^1] == item)
            {
                // The item continues in the next batch. This batch's failure must fail it, but this batch's success
                // must not complete it.
                inBatch.RemoveAt(inBatch.Count - 1);
                Commit(item);
            }
            else
            {
                Commit();
            }

            if (item.IsDone)
            {
                return false;
            }

            if (appender.Failure is { } failure)
            {
                item.Fail(LogException.Stopped(failure));
                return false;
            }
        }

        if (batch.IsEmpty)
        {
            try
            {
                if (!appender.HasCapacity(batch, bytes, reserve))
                {
                    appender.Roll(bytes);
                }
            }
            catch (LogException failure)
            {
                item.Fail(failure);
                return false;
            }

            appender.Begin(batch);
        }

        if (inBatch.Count == 0 || inBatch[^1] != item)
        {
            inBatch.Add(item);
        }

        return true;
    }

    private void Commit(LogItem? unfinished = null)
    {
        LogException? failure = null;
        if (!batch.IsEmpty)
        {
            try
            {
                appender.Commit(batch);
                cleaner.Unblock();
            }
            catch (LogException cause)
            {
                failure = cause;
                unfinished?.Fail(cause);
            }

            batch.End(kept: failure is null);
        }

        WrapCompletions(() => inBatch.ForEach(item => Complete(item, failure)));

        inBatch.Clear();
    }

    private void Complete(LogItem item, LogException? failure)
    {
        if (item is HighestItem read && appender.Failure is null)
        {
            index.StreamOf(read.PersistenceId).IsRefused = false;
            item.Succeed(index);
        }
        else if (failure is null && item is not HighestItem)
        {
            item.Succeed(index);
        }
        else
        {
            item.Fail(failure ?? LogException.Stopped(appender.Failure!));
        }
    }

    private void Clean()
    {
        if (appender.Failure is null && cleaner.IsDue)
        {
            cleaner.Step(batch);
        }
        else
        {
            cleaner.MarkIdle();
        }

        if (settling.Count > 0 && (!cleaner.IsDue || appender.Failure is not null))
        {
            settling.ForEach(item => item.Succeed(index));
            settling.Clear();
        }
    }
}
