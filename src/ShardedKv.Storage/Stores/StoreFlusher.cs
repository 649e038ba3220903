using System.Diagnostics;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>A store's own thread, the only one that writes to its base. Flushes go first; tidying up and converting are
/// done in steps between them. An idle store has no thread, because a node may have a thousand stores.</summary>
/// <param name="opened">The base that the store begins with. The flusher closes it.</param>
/// <param name="change">Null if the store keeps its engine.</param>
/// <param name="advanced">Hears each new durable position, on this thread.</param>
/// <param name="fail">Hears what was refused, on this thread.</param>
internal sealed class StoreFlusher(
    IStoreBase opened,
    EngineChange? change,
    OrderedStoreOptions options,
    MemtableQueue queue,
    Action<LogPosition> advanced,
    Action<StoreException> fail)
{
    private volatile IStoreBase current = opened;
    private PublishedPosition durable = new(queue.State.View.Applied);
    private long flushes;
    private FlusherThread? thread;

    /// <summary>From any thread.</summary>
    public IStoreBase Base => current;

    /// <summary>From any thread.</summary>
    public LogPosition Durable => Volatile.Read(ref durable).Position;

    /// <summary>From any thread.</summary>
    public long Flushes => Volatile.Read(ref flushes);

    public void Start()
    {
        var replica = Path.GetFileName(Path.GetDirectoryName(current.Path));
        thread = new FlusherThread($"store-flush {replica}", Run, options.StartThread);
        queue.Begin(thread);
    }

    /// <summary>Waits until the queue, which must be closed, is flushed, and closes the base.</summary>
    public void Close()
    {
        thread?.Finish();
        change?.Dispose();
        current.Close(hasFailed: queue.Failure is not null);
    }

    private void Run()
    {
        var pause = TimeSpan.Zero;
        while (true)
        {
            try
            {
                if (!Turn(ref pause))
                {
                    return;
                }

                if (queue.Recover())
                {
                    options.Probe?.Invoke(FlushStep.Recovered);
                }

                if (pause == Timeout.InfiniteTimeSpan && queue.TryPark())
                {
                    return;
                }
            }
            catch (StoreException failure) when (failure.Failure == StoreFailure.DiskFull)
            {
                fail(failure);
                change?.GiveUp(failure);
                if (!TryRollBack() || !queue.WaitForRetry(options.DiskFullRetryPause))
                {
                    return;
                }
            }
            catch (StoreException failure)
            {
                fail(failure);
                return;
            }
#pragma warning disable CA1031 // The thread's edge: whatever it is, the replica must hear of it, and the process must live.
            catch (Exception failure)
            {
                fail(new StoreException(StoreFailure.Unexpected, current.Path, failure.Message, failure));
                return;
            }
#pragma warning restore CA1031
        }
    }

    /// <summary>One flush, or one step of other work, so that no flush waits for more than a step.</summary>
    /// <param name="pause">How long nothing but a flush is due.</param>
    /// <returns>False at the end.</returns>
    private bool Turn(ref TimeSpan pause)
    {
        if (!queue.TryTakeNext(pause, out var table))
        {
            return false;
        }

        var begun = Stopwatch.GetTimestamp();
        pause = TimeSpan.Zero;
        if (table is not null)
        {
            Flush(table);
        }
        else if (queue.TakeTrim())
        {
            current.Trim(queue);
            options.Probe?.Invoke(FlushStep.Trimmed);
        }
        else
        {
            pause = current.Tidy(queue);
        }

        if (change is { IsOver: false })
        {
            current = change.Step(table is null ? TimeSpan.Zero : Stopwatch.GetElapsedTime(begun)) ?? current;
            pause = pause == Timeout.InfiniteTimeSpan || change.Pause < pause ? change.Pause : pause;
        }

        return true;
    }

    private void Flush(Memtable table)
    {
        change?.BeforeFlush(table);
        current.Write(table, queue);
        options.Probe?.Invoke(FlushStep.Committed);

        queue.Flushed(current.OpenView()).Leave();
        options.Probe?.Invoke(FlushStep.Published);

        var position = table.Applied;
        Volatile.Write(ref flushes, flushes + 1);
        Volatile.Write(ref durable, new PublishedPosition(position));
        advanced(position);
        queue.CompleteUpTo(position);
        current.AfterFlush(queue);
    }

    // What fails here leaves a connection that nothing is known of: no further attempt.
    private bool TryRollBack()
    {
        try
        {
            current.RollBack();
            return true;
        }
        catch (StoreException failure)
        {
            fail(failure);
            return false;
        }
    }

    private sealed record PublishedPosition(LogPosition Position);
}
