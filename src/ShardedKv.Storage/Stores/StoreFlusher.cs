using ShardedKv.Raft;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.Sqlite;

namespace ShardedKv.Storage.Stores;

/// <summary>A store's own thread, the only one that writes its file: flushes memtables, removes the rows of deleted ranges, gives free pages back, and copies the
/// WAL into the file. Flushes go first; the rest is done in steps between them.</summary>
/// <param name="applied">Where the file stands as it was opened.</param>
/// <param name="advanced">Hears each new durable position, on this thread.</param>
/// <param name="fail">Hears what was refused, on this thread.</param>
internal sealed class StoreFlusher(
    string path,
    OrderedStoreOptions options,
    StoreWriter writer,
    BaseViews views,
    MemtableQueue queue,
    StoreMemory memory,
    LogPosition applied,
    Action<LogPosition> advanced,
    Action<StoreException> fail)
{
    // While space is saved: the WALs of all stores together must fit into the disk's reserve.
    private const long SavingWalBytesMax = 1024 * 1024;

    private static readonly TimeSpan RetiredWaitMax = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan TruncateRetryPause = TimeSpan.FromMilliseconds(500);

    private PublishedPosition durable = new(applied);
    private long flushes;
    private bool tidied;
    private Thread? thread;

    /// <summary>From any thread.</summary>
    public LogPosition Durable => Volatile.Read(ref durable).Position;

    /// <summary>From any thread.</summary>
    public long Flushes => Volatile.Read(ref flushes);

    public void Start()
    {
        thread = new Thread(Run) { IsBackground = true, Name = $"store-flush {Path.GetFileName(Path.GetDirectoryName(path))}" };
        thread.Start();
    }

    /// <summary>Waits for its end, which a closed queue brings once all is flushed.</summary>
    public void Join() => thread?.Join();

    private void Run()
    {
        var tidy = false;
        while (true)
        {
            try
            {
                if (!Turn(ref tidy))
                {
                    return;
                }

                if (queue.Recover())
                {
                    options.Probe?.Invoke(FlushStep.Recovered);
                }
            }
            catch (StoreException failure) when (failure.Failure == StoreFailure.DiskFull)
            {
                fail(failure);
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
                fail(new StoreException(StoreFailure.Unexpected, path, failure.Message, failure));
                return;
            }
#pragma warning restore CA1031
        }
    }

    /// <summary>One flush, or one step of tidying up, so that no flush waits for more than a step.</summary>
    /// <returns>False at the end.</returns>
    private bool Turn(ref bool tidy)
    {
        if (!queue.TryTakeNext(waits: tidy, out var table))
        {
            return false;
        }

        if (table is not null)
        {
            tidy = false;
            RemoveUnder(table);
            Flush(table);
            CheckpointWhenDue();
        }
        else if (queue.TakeTrim())
        {
            writer.LimitCache(memory.CacheBytesPerConnection);
            queue.Exchange(views.Open()).Leave();
            options.Probe?.Invoke(FlushStep.Trimmed);
        }
        else
        {
            tidy = !TidyStep();
        }

        return true;
    }

    private void Flush(Memtable table)
    {
        options.Probe?.Invoke(FlushStep.Taken);
        writer.LimitCache(memory.CacheBytesPerConnection);
        if (!writer.HasNewestFormat && options.MayUpgrade())
        {
            writer.Upgrade();
        }

        writer.Write(table, () => options.Probe?.Invoke(FlushStep.Written));
        options.Probe?.Invoke(FlushStep.Committed);

        queue.Flushed(views.Open()).Leave();
        options.Probe?.Invoke(FlushStep.Published);

        var position = table.Applied;
        Volatile.Write(ref flushes, flushes + 1);
        Volatile.Write(ref durable, new PublishedPosition(position));
        advanced(position);
        queue.CompleteUpTo(position);
    }

    // New rows must not lie among rows that are hidden as deleted.
    private void RemoveUnder(Memtable table)
    {
        while (Array.Exists([.. writer.Deleted.All], range => table.Seek(range.First) is { } entry && range.Contains(entry.Key)))
        {
            RemoveStep();
        }
    }

    private void RemoveStep()
    {
        writer.RemoveStep();

        // The view moves on too: standing at the commit before, it would keep the WAL from starting again.
        queue.Exchange(views.Open()).Leave();
        CheckpointWhenDue();
        options.Probe?.Invoke(FlushStep.Removed);
    }

    /// <returns>False when there was nothing left to do.</returns>
    private bool TidyStep()
    {
        if (!writer.Deleted.IsEmpty)
        {
            tidied = true;
            RemoveStep();
            return true;
        }

        if (writer.VacuumStep(queue.SavesSpace))
        {
            tidied = true;
            queue.Exchange(views.Open()).Leave();
            CheckpointWhenDue();
            options.Probe?.Invoke(FlushStep.Vacuumed);
            return true;
        }

        if (tidied)
        {
            // The file shrinks with the checkpoint, not with the commit.
            tidied = false;
            Checkpoint();
            options.Probe?.Invoke(FlushStep.Tidy);
        }

        if (queue.SavesSpace && !TryEmptyWal())
        {
            queue.Pause(TruncateRetryPause);
            return true;
        }

        return false;
    }

    // Otherwise the WAL keeps its length until the next write, which may not come on a full disk.
    private bool TryEmptyWal()
    {
        if (StoreFile.WalBytes(path) == 0)
        {
            return true;
        }

        Checkpoint();
        return writer.TruncateWal();
    }

    private void CheckpointWhenDue()
    {
        var bytesMax = queue.SavesSpace ? Math.Min(SavingWalBytesMax, options.WalBytesMax) : options.WalBytesMax;
        if (StoreFile.WalBytes(path) >= bytesMax)
        {
            Checkpoint();
        }
    }

    // A view in the WAL keeps it from starting again, and one that is past it, from being copied. So: let the views from before this
    // flush end, copy, move the current view out of the WAL, let its users end. Whatever a long snapshot prevents, the next flush
    // tries again.
    private void Checkpoint()
    {
        if (!views.WaitForRetired(RetiredWaitMax))
        {
            views.ExpireRetired(options.SnapshotAgeMax);
            BoundLongSnapshots();
        }

        if (writer.Checkpoint())
        {
            queue.Exchange(views.Open()).Leave();
            views.WaitForRetired(RetiredWaitMax);
        }

        options.Probe?.Invoke(FlushStep.Checkpointed);
    }

    private void BoundLongSnapshots()
    {
        var (held, free) = (StoreFile.WalBytes(path), options.FreeBytes(path));
        if (held >= Math.Min(options.LongSnapshotWalBytesMax, free))
        {
            views.ExpireReadAtLength(
                $"The WAL grew to {held} bytes while the store was being read in full; its limit is "
                + $"{options.LongSnapshotWalBytesMax} bytes (sharded-kv.store.long-snapshot-wal-bytes-max), "
                + $"and the disk has {free} bytes free");
        }
    }

    // What fails here leaves a connection that nothing is known of: no further attempt.
    private bool TryRollBack()
    {
        try
        {
            writer.RollBack();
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
