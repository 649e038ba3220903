using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Index;
using ShardedKv.Storage.Logs.Recovery;

namespace ShardedKv.Storage.Logs.Writing;

/// <summary>The one thread that writes. It takes everything that waits, appends it with one write and one sync, and answers it then.</summary>
/// <remarks>Each batch is synced before the next is written; that costs nothing, since the next one gathers meanwhile. The way to this thread and back takes
/// some 20 us of a commit. Waiting busily for the next call gains nothing that can be measured and takes a core. Answers on this thread would save a step, and
/// end in a deadlock when what awaits them closes the log. So one caller after another reaches 85 % of a bare loop of writes and syncs.</remarks>
internal sealed class LogWriter : IDisposable
{
    /// <summary>After so long without a write, the batch's buffer returns to its first size.</summary>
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

    /// <summary>For tests, instead of <see cref="Start"/>: one turn of the thread's loop.</summary>
    public bool Turn(bool wait)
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
        items.ForEach(Do);
        Commit();
        Clean();
        return true;
    }

    public LogQueue Queue => queue;

    /// <summary>As <see cref="SegmentedLog.AroundAnswers"/>.</summary>
    public Action<Action> AroundAnswers { get; set; } = static answer => answer();

    /// <summary>What waits is still done.</summary>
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
            while (Turn(wait: true))
            {
            }
        }
        catch (Exception mistake)
        {
            // Our mistake, or a lack of memory. Nobody who waits must wait for ever.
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

    private void Do(LogItem item)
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
                cleaner.Allow();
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
        if (order.Fault(item) is { } fault)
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
            if (!TryMakeRoom(item, SegmentedLog.SizeOf(write), options.DeletionReserve))
            {
                // What waits behind it must not be stored without it.
                order.Refuse(item);
                return;
            }

            if (stream.IsRefused)
            {
                // An earlier call's, in the batch that just made room.
                item.Fail(order.Gap(write));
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
        else if (TryMakeRoom(item, LogBatch.StateSize(stream), 0))
        {
            batch.State(stream, upTo, stream.PendingHighest);
        }
    }

    // False: the item is answered with what went wrong.
    private bool TryMakeRoom(LogItem item, long bytes, int reserve)
    {
        var full = batch.RecordsEnd + bytes > options.BatchBytesMax || !appender.HasRoom(batch, bytes, reserve);
        if (full && !batch.IsEmpty)
        {
            if (inBatch.Count > 0 && inBatch[^1] == item)
            {
                // It has more to come: this part's success does not answer it, this part's failure does.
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
                if (!appender.HasRoom(batch, bytes, reserve))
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
                cleaner.Allow();
            }
            catch (LogException cause)
            {
                failure = cause;
                unfinished?.Fail(cause);
            }

            batch.End(kept: failure is null);
        }

        AroundAnswers(() => inBatch.ForEach(item => Answer(item, failure)));

        inBatch.Clear();
    }

    private void Answer(LogItem item, LogException? failure)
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
            cleaner.Rest();
        }

        if (settling.Count > 0 && (!cleaner.IsDue || appender.Failure is not null))
        {
            settling.ForEach(item => item.Succeed(index));
            settling.Clear();
        }
    }
}
