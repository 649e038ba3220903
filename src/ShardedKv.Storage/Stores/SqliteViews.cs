using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.Sqlite;

namespace ShardedKv.Storage.Stores;

/// <summary>Opens views of the file and takes their connections back. One view is current; the older ones live for the snapshots that
/// still hold them.</summary>
internal sealed class SqliteViews(string path, int readersMax, StoreMemory memory, Action<StoreException> failed) : IDisposable
{
    // Connections kept for the next view; more than that come only from views that long snapshots held.
    private readonly int idleMax = 2 * readersMax;
    private readonly object gate = new();
    private readonly Stack<StoreReader> idle = new();
    private readonly Dictionary<SqliteView, long> retired = [];
    private SqliteView? current;
    private bool closed;

    /// <summary>A view of the newest commit, which becomes the current one. Only while nothing is being written.</summary>
    public SqliteView Open()
    {
        var readers = new StoreReader[readersMax];
        try
        {
            return Open(readers);
        }
        catch
        {
            // A reader that stayed in its transaction would keep the file from ever being opened again.
            foreach (var reader in readers.Where(reader => reader is not null))
            {
                Close(reader);
            }

            throw;
        }
    }

    private SqliteView Open(StoreReader[] readers)
    {
        var applied = default(LogPosition);
        for (var i = 0; i < readers.Length; i++)
        {
            readers[i] = Take();
            readers[i].LimitCache(memory.CacheBytesPerConnection);
            var position = readers[i].Begin();
            Invariant.Holds(i == 0 || position == applied, "all readers of a view see the same commit");
            applied = position;
        }

        var view = new SqliteView(path, applied, readers[0].Deleted(), readers, TakeBack, failed);
        lock (gate)
        {
            if (current is not null)
            {
                retired.Add(current, Environment.TickCount64);
            }

            current = view;
        }

        return view;
    }

    /// <summary>No view follows the current one: another engine has taken over.</summary>
    public void RetireCurrent()
    {
        lock (gate)
        {
            retired.Add(current!, Environment.TickCount64);
            current = null;
        }
    }

    /// <summary>Gives every view but the current one this long to end, counted from its retirement: what a long snapshot holds is
    /// waited for once.</summary>
    /// <returns>Whether all have ended.</returns>
    public bool WaitForRetired(TimeSpan timeMax)
    {
        lock (gate)
        {
            while (retired.Count > 0)
            {
                var left = retired.Values.Max() + (long)timeMax.TotalMilliseconds - Environment.TickCount64;
                if (left <= 0)
                {
                    return false;
                }

                Monitor.Wait(gate, TimeSpan.FromMilliseconds(left));
            }
        }

        return true;
    }

    /// <summary>Takes the views away from snapshots that have held them, retired, for longer; not those that are read at length.</summary>
    public void ExpireRetired(TimeSpan age)
    {
        var before = Environment.TickCount64 - (long)age.TotalMilliseconds;
        Expire(view => !view.Key.IsReadAtLength && view.Value < before, "The snapshot was held too long");
    }

    /// <summary>Takes the views away from those that read them at length, however long they have.</summary>
    /// <param name="reason">A sentence for them.</param>
    public void ExpireReadAtLength(string reason) => Expire(view => view.Key.IsReadAtLength, reason);

    /// <summary>Expires what is still held, and closes every connection.</summary>
    public void Dispose()
    {
        SqliteView[] open;
        lock (gate)
        {
            closed = true;
            open = current is null ? [.. retired.Keys] : [.. retired.Keys, current];
            while (idle.TryPop(out var reader))
            {
                Close(reader);
            }
        }

        foreach (var view in open)
        {
            view.Expire("The store was closed");
            TakeBack(view);
        }
    }

    private void Expire(Func<KeyValuePair<SqliteView, long>, bool> isOver, string reason)
    {
        SqliteView[] old;
        lock (gate)
        {
            old = [.. retired.Where(isOver).Select(view => view.Key)];
        }

        foreach (var view in old)
        {
            view.Expire(reason);
            TakeBack(view);
        }
    }

    private StoreReader Take()
    {
        lock (gate)
        {
            if (idle.TryPop(out var reader))
            {
                return reader;
            }
        }

        var opened = new StoreReader(path);
        memory.Opened();
        return opened;
    }

    // From the last user, or from an expiry that came first; the later of the two finds nothing to do.
    private void TakeBack(SqliteView view)
    {
        lock (gate)
        {
            if (!retired.Remove(view) && !(closed && view == current))
            {
                return;
            }

            if (view == current)
            {
                current = null;
            }

            foreach (var reader in view.Readers)
            {
                if (closed || idle.Count >= idleMax || !TryEnd(reader))
                {
                    Close(reader);
                }
                else
                {
                    reader.LimitCache(memory.CacheBytesPerConnection);
                    idle.Push(reader);
                }
            }

            Monitor.PulseAll(gate);
        }
    }

    private void Close(StoreReader reader)
    {
        reader.Dispose();
        memory.Closed();
    }

    private static bool TryEnd(StoreReader reader)
    {
        try
        {
            reader.End();
            return true;
        }
        catch (StoreException)
        {
            // Its transaction was ended by a failed read, which has been reported.
            return false;
        }
    }
}
