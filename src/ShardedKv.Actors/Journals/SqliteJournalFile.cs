using Microsoft.Data.Sqlite;
using ShardedKv.Storage;
using ShardedKv.Storage.Files;

namespace ShardedKv.Actors.Journals;

/// <summary>Prepares and repairs the database file of a node's SQLite journal.</summary>
/// <remarks>
/// <para>The file must be in WAL mode, in which an acknowledged commit is on disk, and recoveries can read while
/// another connection writes. In SQLite's default mode, DELETE, a commit takes effect by deleting a file, which a power
/// failure can undo.</para>
/// <para>On macOS, SQLite's sync does not flush the drive's own cache, whereas the segmented log's does.</para>
/// </remarks>
internal static class SqliteJournalFile
{
    // The value of PRAGMA synchronous for FULL. With a lower value, commits do not sync the WAL.
    private const long Full = 2;

    /// <summary>
    /// Switches the database to WAL mode, which is permanent, and checks that commits are synced. Call it before the
    /// journal's first use.
    /// </summary>
    /// <param name="connectionString">The plugin's own connection string, so that the check sees the same settings as
    /// the plugin's connections.</param>
    /// <exception cref="DataDirectoryException">The database cannot be opened, or would not store commits
    /// durably.</exception>
    public static void Prepare(string connectionString)
    {
        var path = "";
        try
        {
            using var connection = new SqliteConnection(connectionString);
            path = connection.DataSource;
            connection.Open();
            RestrictAccessIfNew(connection.DataSource);
            EnableWal(connection);
            if (ExecuteScalar(connection, "PRAGMA synchronous") is not >= Full)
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
                DataDirectoryRefusal.Unwritable, path, failure.Message,
                "Check the disk and sharded-kv.journal.sqlite.connection-string", failure);
        }
    }

    /// <summary>Makes the database usable again after a failed sync.</summary>
    /// <remarks>
    /// A failed sync does not advance the checkpoint, so all data that may be missing from the disk can still be read
    /// from the WAL. A checkpoint copies it into the database, whose sync can be trusted. A database that is not in WAL
    /// mode is rewritten completely.
    /// </remarks>
    /// <param name="path">The path of journal.db. Its node must be stopped.</param>
    /// <exception cref="DataDirectoryException">The database is damaged or in use, or the disk failed
    /// again.</exception>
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
            if (ExecuteScalar(connection, "PRAGMA quick_check(1)") is string and not "ok" and var damage)
            {
                throw new DataDirectoryException(
                    DataDirectoryRefusal.Damaged, path, damage, "Rejoin the node with an empty data directory");
            }

            ExecuteScalar(connection, "PRAGMA synchronous = FULL");
            if (ExecuteScalar(connection, "PRAGMA journal_mode") is not "wal")
            {
                ExecuteScalar(connection, "VACUUM");
                EnableWal(connection);
            }

            if (ExecuteScalar(connection, "PRAGMA wal_checkpoint(TRUNCATE)") is not 0L)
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

    /// <summary>
    /// Restricts a new database file to its owner. SQLite gives the WAL the same permissions. An existing database is
    /// left alone, because it may be the application's.
    /// </summary>
    private static void RestrictAccessIfNew(string path)
    {
        if (path.Length > 0 && new FileInfo(path) is { Exists: true, Length: 0 })
        {
            PrivateFiles.CloseToOthers(path);
        }
    }

    private static void EnableWal(SqliteConnection connection)
    {
        if (ExecuteScalar(connection, "PRAGMA journal_mode = WAL") is not "wal" and var mode)
        {
            throw new DataDirectoryException(
                DataDirectoryRefusal.Unwritable,
                connection.DataSource,
                $"SQLite uses the journal mode '{mode}' for it, in which a power failure can lose acknowledged writes",
                "Put it on a local disk");
        }
    }

    /// <returns>The first column of the first row, or null if there is no row.</returns>
    private static object? ExecuteScalar(SqliteConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The texts are those above.
        command.CommandText = sql;
#pragma warning restore CA2100
        return command.ExecuteScalar();
    }
}
