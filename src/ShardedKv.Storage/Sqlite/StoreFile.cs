using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Stores;

namespace ShardedKv.Storage.Sqlite;

/// <summary>The store's file: made whole, checked when opened.</summary>
internal static class StoreFile
{
    /// <summary>Format 2: checksums of pages and of the position, deleted ranges, a sample of sizes.</summary>
    public const int FirstFormat = 2;

    /// <summary>Format 3: large values in a table of their own (<see cref="LargeValues"/>). A file of format 2 gets it with a flush, once it may
    /// (<see cref="OrderedStoreOptions.MayUpgrade"/>).</summary>
    public const int NewestFormat = 3;

    /// <summary>A row of a key and a value of up to about 2 KiB lies in a leaf whole; larger values go to overflow pages.</summary>
    /// <remarks>Larger pages make the WAL larger for each row that is written at random.</remarks>
    public const int PageBytes = 8 * 1024;

    /// <summary>"SKVS": tells a store from any other SQLite file.</summary>
    public const int ApplicationId = 0x534B5653;

    /// <summary>Opens the one connection that writes and checkpoints; creates the file when there is none. The directory must be
    /// there.</summary>
    public static SqliteConnection Open(string path)
    {
        UnfinishedStore.Delete(path);
        var wal = new FileInfo(path + "-wal");
        if (!File.Exists(path))
        {
            if (wal.Exists)
            {
                throw StoreException.Damaged(path, "The file is missing, but its WAL exists");
            }

            UnfinishedStore.Finish(UnfinishedStore.Create(path), path, LogPosition.Zero);
        }

        if (wal.Exists)
        {
            WalCheck.Check(path, wal.FullName);
        }

        var connection = SqliteConnection.OpenWriter(path);
        var marked = false;
        try
        {
            connection.Execute("PRAGMA wal_autocheckpoint = 0");
            CheckFormat(connection);
            ReadPosition(connection, out var closed);
            if (!closed && !wal.Exists)
            {
                throw StoreException.Damaged(path, "The WAL is missing, and the store was not closed cleanly");
            }

            connection.Execute("PRAGMA synchronous = FULL");

            // So that the length of the WAL file says how much is in it.
            connection.Execute("PRAGMA journal_size_limit = 0");

            // A process that failed to sync the WAL leaves pages in the system's cache that read back and are on no disk. Copying
            // them into the file writes them again: what is reported durable after this is on the disk.
            TakeWalIn(connection);
            CheckLength(connection);

            // From here on the file needs its WAL beside it.
            marked = true;
            Mark(connection, closed: false);
            TakeWalIn(connection);
            return connection;
        }
        catch
        {
            if (marked)
            {
                TryMarkClosed(connection);
            }

            connection.Dispose();
            throw;
        }
    }

    /// <summary>Says in the file that no WAL is needed beside it, which holds once this connection is closed as the last one.</summary>
    /// <returns>False when that cannot be written. Then the WAL must stay: close this connection before another.</returns>
    public static bool TryMarkClosed(SqliteConnection connection)
    {
        try
        {
            connection.RollBack();
            Mark(connection, closed: true);
            return true;
        }
        catch (StoreException)
        {
            return false;
        }
    }

    public static LogPosition ReadPosition(SqliteConnection connection, out bool closed)
    {
        using var row = connection.Query(PositionRow.Select);
        return row.Step()
            ? PositionRow.Read(connection.Path, row, out closed)
            : throw StoreException.Damaged(connection.Path, "The applied position is missing");
    }

    public static long WalBytes(string path) => Bytes(path + "-wal");

    /// <returns>0 when it is not there.</returns>
    public static long Bytes(string path)
    {
        var file = new FileInfo(path);
        return file.Exists ? file.Length : 0;
    }

    /// <summary>Room on the file's disk; without end where nobody can say.</summary>
    public static long FreeBytes(string path) => FreeBytes(path, keptPercent: 0);

    /// <param name="keptPercent">The share of the disk that does not count as free.</param>
    public static long FreeBytes(string path, int keptPercent)
    {
        try
        {
            var (free, total) = DiskSpace.Of(Path.GetDirectoryName(path)!);
            return Math.Max(0, free - (total / 100 * keptPercent));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return long.MaxValue;
        }
    }

    public static int ReadFormat(SqliteConnection connection) => (int)connection.Number("SELECT format FROM store");

    /// <summary>To the newest format, within a transaction of the caller's.</summary>
    public static void Upgrade(SqliteConnection connection)
    {
        connection.Execute(LargeValues.Create);
        connection.Execute($"UPDATE store SET format = {NewestFormat}");
    }

    private static void TakeWalIn(SqliteConnection connection)
    {
        if (!connection.Checkpoint(truncate: true))
        {
            throw new StoreException(StoreFailure.InUse, connection.Path, "The file is open elsewhere");
        }
    }

    private static void Mark(SqliteConnection connection, bool closed)
    {
        var applied = ReadPosition(connection, out _);
        using var update = connection.Query(PositionRow.Update);
        PositionRow.Bind(update, applied, closed);
        update.Run();
    }

    // SQLite reads what is behind the end as zeros.
    private static void CheckLength(SqliteConnection connection)
    {
        var expected = connection.Number("PRAGMA page_count") * PageBytes;
        var length = new FileInfo(connection.Path).Length;
        if (length < expected)
        {
            throw StoreException.Damaged(
                connection.Path, $"The file is truncated: it has {length:n0} of {expected:n0} bytes");
        }
    }

    private static void CheckFormat(SqliteConnection connection)
    {
        var path = connection.Path;
        if (connection.Number("PRAGMA application_id") != ApplicationId)
        {
            throw StoreException.Damaged(path, "The file is not a replica's store");
        }

        var format = ReadFormat(connection);
        if (format is < FirstFormat or > NewestFormat)
        {
            throw new StoreException(
                StoreFailure.UnknownFormat, path,
                $"The store has format {format}, but this version reads formats {FirstFormat} to {NewestFormat}");
        }

        if (connection.Number("PRAGMA auto_vacuum") != 2)
        {
            throw StoreException.Damaged(path, "The file was created without incremental vacuum");
        }
    }
}
