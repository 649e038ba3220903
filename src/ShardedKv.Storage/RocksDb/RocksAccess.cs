using ShardedKv.Core.Failures;
using ShardedKv.Storage.Files;
using static ShardedKv.Storage.RocksDb.RocksNative;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Keeps a database open while it is used, and opens it again when it is used after
/// <see cref="CloseIfIdle"/>. Thread-safe.</summary>
/// <remarks>A read opens it read-only, which needs neither a sync nor disk space. The next write replaces that
/// connection, and waits for its calls to end. So a call that only reads must not begin another one.</remarks>
internal sealed class RocksAccess : IDisposable
{
    // Held while a connection is opened or closed.
    private readonly Lock changing = new();

    // Its lock guards the snapshots and `attached`, and is never held while waiting.
    private readonly HashSet<RocksSnapshot> snapshots = [];
    private readonly string path;
    private readonly Func<RocksMode, RocksConnection> connect;
    private volatile RocksConnection? connection;
    private RocksConnection? attached;
    private volatile DatabaseSizes sizesAtClose = DatabaseSizes.None;
    private volatile bool isDisposed;
    private volatile bool wasUsed = true;
    private long changes;
    private int reserved;

    /// <param name="connect">Opens the database again.</param>
    public RocksAccess(string path, RocksConnection first, Func<RocksMode, RocksConnection> connect)
    {
        (this.path, this.connect) = (path, connect);
        connection = attached = first;
    }

    /// <summary>Does not count as a use, and does not open the database.</summary>
    public DatabaseSizes Sizes
    {
        get
        {
            if (connection is not { } open || !open.Gate.TryEnter())
            {
                return sizesAtClose;
            }

            using var call = new RocksCall(open);
            return open.Sizes;
        }
    }

    /// <summary>Never waits.</summary>
    /// <returns>False if the database is not open in this mode.</returns>
    public bool TryEnter(RocksMode mode, out RocksCall call)
    {
        call = default;
        if (connection is not { } open || !Suits(open, mode) || !open.Gate.TryEnter())
        {
            return false;
        }

        // Readers on many cores would otherwise all write to one cache line.
        if (!wasUsed)
        {
            wasUsed = true;
        }

        call = new RocksCall(open);
        return true;
    }

    /// <exception cref="StoreException">The database was disposed of, or does not open again.</exception>
    public RocksCall Enter(RocksMode mode)
    {
        RocksCall call;
        while (!TryEnter(mode, out call))
        {
            Reopen(mode);
        }

        return call;
    }

    /// <summary>To be called during the call that may have changed the rows, after it has done so.</summary>
    public void NoteChange() => Interlocked.Increment(ref changes);

    public RocksSnapshot CreateSnapshot()
    {
        using var call = Enter(RocksMode.Read);
        lock (snapshots)
        {
            var snapshot = new RocksSnapshot(Interlocked.Read(ref changes));
            snapshots.Add(snapshot);
            snapshot.Attach(call.Connection);
            return snapshot;
        }
    }

    public void Release(RocksSnapshot snapshot)
    {
        lock (snapshots)
        {
            if (snapshots.Remove(snapshot) && attached is { } open)
            {
                snapshot.Detach(open);
            }
        }
    }

    /// <summary>Closes the database if it was not used since the last time that this was called. It stays open for a
    /// compaction, and for a snapshot of older rows, which only this connection has.</summary>
    public void CloseIfIdle()
    {
        lock (changing)
        {
            var isIdle = !wasUsed;
            wasUsed = false;
            if (!isIdle || connection is not { IsCompacting: false } open)
            {
                return;
            }

            sizesAtClose = open.Sizes;
            var descriptors = open.Descriptors;
            if (!open.Gate.TryClose())
            {
                return;
            }

            // Only behind the closed gate can no change come between this check and the closing.
            if (HasOlderSnapshot())
            {
                open.Gate.Reopen();
                return;
            }

            Reserve(descriptors);
            Close(open);
        }
    }

    /// <summary>Ends the compactions, waits for the calls that are under way, and closes for good.</summary>
    public void Dispose()
    {
        isDisposed = true;
        RocksConnection? open;
        lock (changing)
        {
            (open, connection, sizesAtClose) = (connection, null, DatabaseSizes.None);
            Reserve(0);
        }

        // Outside the lock, because a call that is under way may be waiting for it.
        if (open is not null)
        {
            rocksdb_disable_manual_compaction(open.Handle);
            open.Gate.Close();
            Close(open);
        }
    }

    private static bool Suits(RocksConnection open, RocksMode mode) => open.IsWritable || mode == RocksMode.Read;

    private void Reopen(RocksMode mode)
    {
        lock (changing)
        {
            if (isDisposed)
            {
                throw new StoreException(StoreFailure.SnapshotExpired, path, "The store was closed");
            }

            if (connection is { } open)
            {
                if (Suits(open, mode))
                {
                    return;
                }

                sizesAtClose = open.Sizes;
                open.Gate.Close();
                Close(open);
            }

            var next = connect(mode);
            lock (snapshots)
            {
                attached = next;
                foreach (var snapshot in snapshots)
                {
                    snapshot.Attach(next);
                }
            }

            (connection, wasUsed) = (next, true);
            if (next.IsWritable)
            {
                Reserve(0);
            }
        }
    }

    /// <summary>Keeps clients' connections from taking the descriptors that the next opening needs.</summary>
    private void Reserve(int descriptors)
    {
        ReservedDescriptors.Add(descriptors - reserved);
        reserved = descriptors;
    }

    private bool HasOlderSnapshot()
    {
        lock (snapshots)
        {
            return snapshots.Any(snapshot => snapshot.Changes != Interlocked.Read(ref changes));
        }
    }

    /// <summary>Its gate must be closed.</summary>
    private void Close(RocksConnection open)
    {
        connection = null;
        lock (snapshots)
        {
            attached = null;
            foreach (var snapshot in snapshots)
            {
                snapshot.Detach(open);
            }
        }

        open.Dispose();
    }
}
