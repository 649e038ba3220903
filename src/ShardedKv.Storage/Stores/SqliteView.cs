using ShardedKv.Engine.Store;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;
using ShardedKv.Storage.Sqlite;

namespace ShardedKv.Storage.Stores;

/// <summary>The SQLite file as of one flush: a few connections that stand in read transactions of the same commit.
/// </summary>
/// <remarks>The WAL is pinned as long as the view has users, hence <see cref="Expire"/>.</remarks>
/// <param name="readers">All begun on the same commit.</param>
/// <param name="ended">Called once, by whoever leaves last, to take the readers back.</param>
/// <param name="failed">Told of every failed read.</param>
internal sealed class SqliteView(
    string path,
    LogPosition applied,
    KeyRanges deleted,
    StoreReader[] readers,
    Action<SqliteView> ended,
    Action<StoreException> failed) : BaseView(StoreEngine.Sqlite, applied, deleted)
{
    private volatile string? expired;

    public IReadOnlyList<StoreReader> Readers => readers;

    public override bool IsRead
    {
        get
        {
            foreach (var reader in readers)
            {
                if (!Monitor.TryEnter(reader))
                {
                    return true;
                }

                Monitor.Exit(reader);
            }

            return false;
        }
    }

    /// <summary>Refuses reads from now on, with <see cref="StoreFailure.SnapshotExpired"/>; on return none is under way.</summary>
    /// <param name="reason">A sentence for those that read.</param>
    public void Expire(string reason)
    {
        expired = reason;
        foreach (var reader in readers)
        {
            // Whoever reads holds the lock, and whoever takes it next sees the mark.
            lock (reader)
            {
            }
        }
    }

    public override byte[]? Get(ReadOnlySpan<byte> key)
    {
        var reader = Lock();
        try
        {
            return reader.Get(key);
        }
        catch (StoreException failure)
        {
            Failed(failure);
            throw;
        }
        finally
        {
            Monitor.Exit(reader);
        }
    }

    public override bool ReadPage(
        ReadOnlySpan<byte> first, bool excludesFirst, ReadOnlySpan<byte> end, int rowsMax, List<KeyValuePair<byte[], byte[]>> rows, int valueBytesMax)
    {
        var reader = Lock();
        try
        {
            return reader.ReadPage(first, excludesFirst, end, rowsMax, rows, valueBytesMax);
        }
        catch (StoreException failure)
        {
            Failed(failure);
            throw;
        }
        finally
        {
            Monitor.Exit(reader);
        }
    }

    public override bool ReadPageBelow(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax, List<KeyValuePair<byte[], byte[]>> rows, int valueBytesMax)
    {
        var reader = Lock();
        try
        {
            return reader.ReadPageBelow(first, end, rowsMax, rows, valueBytesMax);
        }
        catch (StoreException failure)
        {
            Failed(failure);
            throw;
        }
        finally
        {
            Monitor.Exit(reader);
        }
    }

    public override RangeSize SampledSize(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end)
    {
        var reader = Lock();
        try
        {
            return reader.SampledSize(first, end);
        }
        catch (StoreException failure)
        {
            Failed(failure);
            throw;
        }
        finally
        {
            Monitor.Exit(reader);
        }
    }

    public override (RangeSize Size, byte[]? Next) Count(ReadOnlySpan<byte> first, ReadOnlySpan<byte> end, int rowsMax)
    {
        var reader = Lock();
        try
        {
            return reader.Count(first, end, rowsMax);
        }
        catch (StoreException failure)
        {
            Failed(failure);
            throw;
        }
        finally
        {
            Monitor.Exit(reader);
        }
    }

    protected override void End() => ended(this);

    private StoreReader Lock()
    {
        var own = Environment.CurrentManagedThreadId % readers.Length;
        for (var i = 0; i < readers.Length; i++)
        {
            var reader = readers[(own + i) % readers.Length];
            if (Monitor.TryEnter(reader))
            {
                return CheckNotExpired(reader);
            }
        }

        Monitor.Enter(readers[own]);
        return CheckNotExpired(readers[own]);
    }

    private StoreReader CheckNotExpired(StoreReader locked)
    {
        if (expired is { } reason)
        {
            Monitor.Exit(locked);
            throw new StoreException(StoreFailure.SnapshotExpired, path, reason);
        }

        return locked;
    }

    // A failed statement can end the transaction under it, and the connection would then read a newer commit.
    private void Failed(StoreException failure)
    {
        expired = "An earlier read of this snapshot failed";
        failed(failure);
    }
}
