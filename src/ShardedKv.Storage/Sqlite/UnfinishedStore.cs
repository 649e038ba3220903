using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Sqlite.Vfs;

namespace ShardedKv.Storage.Sqlite;

/// <summary>A store's file while it is made. It has another name until it is whole: a file with the store's name is never half made.</summary>
internal static class UnfinishedStore
{
    public static void Delete(string path)
    {
        foreach (var suffix in new[] { "", "-wal", "-shm", "-journal" })
        {
            Patiently.Delete(PathOf(path) + suffix);
        }
    }

    /// <summary>A file with its tables, which <see cref="Finish"/> makes whole. Nothing of it is journalled or synced.
    /// </summary>
    /// <param name="format">One that <see cref="StoreFile.ReadFormat"/> may find.</param>
    public static SqliteConnection Create(string path, int format = StoreFile.FirstFormat)
    {
        Delete(path);
        var connection = SqliteConnection.Create(PathOf(path));

        // SQLite gives the WAL and its index the mode of this file.
        PrivateFiles.CloseToOthers(PathOf(path));
        try
        {
            connection.ReservePageBytes(PageChecksum.ReservedBytes);
            connection.Execute($"PRAGMA page_size = {StoreFile.PageBytes}");
            connection.Execute("PRAGMA auto_vacuum = INCREMENTAL");
            connection.Execute("PRAGMA journal_mode = OFF");
            connection.Execute("PRAGMA synchronous = OFF");
            connection.Execute("CREATE TABLE kv(key BLOB PRIMARY KEY NOT NULL, value BLOB NOT NULL) WITHOUT ROWID");
            connection.Execute(SizeSample.Create);
            connection.Execute(DeletedRangeRows.Create);
            connection.Execute(PositionRow.Create);
            connection.Execute(PositionRow.Insert(LogPosition.Zero, StoreFile.FirstFormat));
            if (format == StoreFile.NewestFormat)
            {
                StoreFile.Upgrade(connection);
            }

            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    /// <summary>Syncs the file, closes it and gives it its name. What a crash leaves before that is no store.</summary>
    public static void Finish(SqliteConnection connection, string path, LogPosition applied)
    {
        using (connection)
        {
            using (var update = connection.Query(PositionRow.Update))
            {
                PositionRow.Bind(update, applied, closed: true);
                update.Run();
            }

            connection.Execute($"PRAGMA application_id = {StoreFile.ApplicationId}");

            // The last transaction syncs the whole file, through the descriptor that has written it: another one, opened later, need not hear of a page that the disk
            // has refused meanwhile.
            connection.Execute("PRAGMA synchronous = FULL");
            connection.Execute("PRAGMA journal_mode = WAL");
        }

        Durably.Move(PathOf(path), path);
    }

    private static string PathOf(string path) => path + Durably.UnfinishedSuffix;
}
