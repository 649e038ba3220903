using System.Diagnostics;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.Stores;

/// <summary>Takes one store from SQLite to RocksDB: waits for its turn, has the rows copied, puts the copy in the
/// file's place, and closes the file after its last snapshot. Only the flusher calls it.</summary>
/// <param name="fail">Hears of a failed read of the new store.</param>
internal sealed class EngineChange(
    SqliteBase file, OrderedStoreOptions options, StoreMemory memory, MemtableQueue queue, Action<StoreException> fail)
    : IDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(250);

    private IConversionTurn? turn;
    private StoreConversion? conversion;
    private bool isSwitched;

    /// <summary>The store is in RocksDB, and its SQLite file is gone.</summary>
    public bool IsOver => isSwitched && turn is null;

    /// <summary>When <see cref="Step"/> has something to do.</summary>
    public TimeSpan Pause => conversion?.Pause ?? Poll;

    /// <summary>Called before each table is written to the SQLite file.</summary>
    public void BeforeFlush(Memtable table)
    {
        try
        {
            conversion?.Repeat(table, queue.State.View);
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            GiveUp(failure);
        }
    }

    /// <summary>Does what is due. A store that flushes all the time still gives the copy a fifth of it.</summary>
    /// <param name="flushTook">The flush before this step; zero if there was none.</param>
    /// <returns>The store's base from now on, if that changes.</returns>
    public RocksBase? Step(TimeSpan flushTook)
    {
        if (isSwitched)
        {
            if (file.IsUnused)
            {
                Dispose();
            }

            return null;
        }

        if (queue.IsClosing || !TryBegin())
        {
            return null;
        }

        try
        {
            var begun = Stopwatch.GetTimestamp();
            while (conversion!.Pause == TimeSpan.Zero && !conversion.IsWhole)
            {
                conversion.Step(queue.State.View);
                options.Probe?.Invoke(FlushStep.Copied);
                if (Stopwatch.GetElapsedTime(begun) >= flushTook / 4)
                {
                    break;
                }
            }
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            GiveUp(failure);
            return null;
        }

        return conversion.IsWhole ? Switch() : null;
    }

    /// <summary>Discards the copy, if there is one. A flush that has failed may have reached it already.</summary>
    public void GiveUp(Exception cause)
    {
        if (conversion is not null)
        {
            turn!.Failed(cause);
            Dispose();
        }
    }

    public void Dispose()
    {
        try
        {
            conversion?.Dispose();
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            // The next opening deletes what is left.
        }

        if (isSwitched && turn is not null)
        {
            // As after a failure: there is no use in copying the WAL into a file that is about to be deleted.
            file.Close(hasFailed: true);
        }

        turn?.Dispose();
        (conversion, turn) = (null, null);
    }

    private static bool IsOfDisk(Exception failure) =>
        failure is StoreException or IOException or UnauthorizedAccessException;

    private bool TryBegin()
    {
        if (conversion is null && !queue.SavesSpace && options.BeginConversion!(file.Path, file.FileBytes) is { } given)
        {
            (turn, conversion) = (given, new StoreConversion(given, memory));
        }

        return conversion is not null;
    }

    private RocksBase? Switch()
    {
        RocksBase? next = null;
        BaseView view;
        try
        {
            next = new RocksBase(turn!.Path, options, memory, fail);
            view = next.OpenView();
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            next?.Close(hasFailed: true);
            GiveUp(failure);
            return null;
        }

        try
        {
            isSwitched = turn.TrySwitch();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            turn.Failed(failure);
        }
        finally
        {
            if (!isSwitched)
            {
                view.Leave();
                next.Close(hasFailed: true);
                Dispose();
            }
        }

        if (!isSwitched)
        {
            return null;
        }

        conversion = null;
        file.Retire();
        queue.Exchange(view).Leave();
        options.Probe?.Invoke(FlushStep.Converted);
        return next;
    }
}
