using Microsoft.Data.Sqlite;
using ShardedKv.Storage;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Journals;

/// <summary>The database of a node's SQLite journal. In WAL mode a commit is on the disk when it is acknowledged, and recoveries read beside the writer. In
/// SQLite's own mode, DELETE, it takes effect with the deletion of a file, which a power cut may undo.</summary>
/// <remarks>On macOS a sync leaves the drive's own cache as it is; the segmented log flushes that, too.</remarks>
internal static class SqliteJournalFile
{
    // What PRAGMA synchronous answers for FULL; less leaves the WAL unsynced.
    private const long Full = 2;

    /// <summary>Before its first use. A file stays in WAL mode.</summary>
    /// <param name="connectionString">As the plugin has it: its connections are set to nothing else than this one.</param>
    /// <exception cref="DataDirectoryException">It cannot be opened, or does not keep what it acknowledges.</exception>
    public static void Prepare(string connectionString)
    {
        var path = "";
        try
        {
            using var connection = new SqliteConnection(connectionString);
            path = connection.DataSource;
            connection.Open();
            CloseIfNew(connection.DataSource);
            KeepWal(connection);
            if (First(connection, "PRAGMA synchronous") is not >= Full)
            {
                throw new DataDirectoryException(
                    DataDirectoryRefusal.Unwritable,
                    path,
                    $"the application's build of SQLite {connection.ServerVersion} does not sync its commits to disk",
                    "Reference SQLitePCLRaw.bundle_e_sqlite3, or choose another sharded-kv.journal.kind");
            }
        }
        catch (SqliteException failure)
        {
            throw new DataDirectoryException(
                DataDirectoryRefusal.Unwritable, path, failure.Message, "Check the disk and sharded-kv.journal.sqlite.connection-string", failure);
        }
    }

    /// <summary>Makes it fit for use again after a failed sync.</summary>
    /// <remarks>A failed sync leaves the checkpoint where it was, so all that may be on no disk is still in the WAL, as it reads back now. It is
    /// copied into the database, whose sync means what it says. A database without a WAL is rewritten as a whole.</remarks>
    /// <param name="path">Of journal.db; its node must not run.</param>
    /// <exception cref="DataDirectoryException">It is damaged, or the disk refuses again.</exception>
    public static void Repair(string path)
    {
        try
        {
            using var connection = new SqliteConnection(new SqliteConnectionStringBuilder
            {
                DataSource = path,
                Mode = SqliteOpenMode.ReadWrite,
                Pooling = false,
            }.ToString());
            connection.Open();
            if (First(connection, "PRAGMA quick_check(1)") is string and not "ok" and var damage)
            {
                throw new DataDirectoryException(
                    DataDirectoryRefusal.Damaged, path, damage, "Rejoin the node with an empty data directory");
            }

            First(connection, "PRAGMA synchronous = FULL");
            if (First(connection, "PRAGMA journal_mode") is not "wal")
            {
                First(connection, "VACUUM");
                KeepWal(connection);
            }

            if (First(connection, "PRAGMA wal_checkpoint(TRUNCATE)") is not 0L)
            {
                throw new DataDirectoryException(
                    DataDirectoryRefusal.Unwritable, path, "another program is reading it",
                    "Close that program and try again");
            }
        }
        catch (SqliteException failure)
        {
            throw new DataDirectoryException(
                DataDirectoryRefusal.Unwritable, path, failure.Message,
                "Check the disk, or rejoin the node with an empty data directory", failure);
        }
    }

    /// <summary>SQLite gives the WAL the mode of this file. An existing database may be the application's.</summary>
    private static void CloseIfNew(string path)
    {
        if (path.Length > 0 && new FileInfo(path) is { Exists: true, Length: 0 })
        {
            PrivateFiles.CloseToOthers(path);
        }
    }

    private static void KeepWal(SqliteConnection connection)
    {
        if (First(connection, "PRAGMA journal_mode = WAL") is not "wal" and var mode)
        {
            throw new DataDirectoryException(
                DataDirectoryRefusal.Unwritable,
                connection.DataSource,
                $"SQLite uses the journal mode '{mode}' for it, in which a power failure can lose acknowledged writes",
                "Put it on a local disk");
        }
    }

    /// <returns>First column of the first row; null without a row.</returns>
    private static object? First(SqliteConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The texts are those above.
        command.CommandText = sql;
#pragma warning restore CA2100
        return command.ExecuteScalar();
    }
}
