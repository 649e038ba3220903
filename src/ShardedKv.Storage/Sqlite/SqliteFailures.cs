using System.Runtime.InteropServices;
using ShardedKv.Core.Failures;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Sqlite.Vfs;
using SQLitePCL;

namespace ShardedKv.Storage.Sqlite;

internal static class SqliteFailures
{
    /// <param name="code">SQLite's extended result code, on the thread that got it.</param>
    /// <param name="systemError">The operating system's error behind it; 0: none is known.</param>
    public static StoreException Of(string path, int code, string detail, int systemError = 0)
    {
        if (StoreVfs.DamagedPage(code) is { } page)
        {
            return StoreException.Damaged(path, $"Page {page} fails its checksum");
        }

        var (failure, text) = (FailureOf(code & 0xff), $"SQLite error: {detail} (code {code})");
        return failure is StoreFailure.Corrupt
            ? StoreException.Damaged(path, text)
            : new(failure, path, text, ShortageOf(code, systemError));
    }

    // SQLite says "unable to open database file" or "disk I/O error" whatever the reason is.
    private static Exception? ShortageOf(int code, int systemError) => (code & 0xff) switch
    {
        raw.SQLITE_NOMEM => new InsufficientMemoryException(),
        raw.SQLITE_IOERR when code == raw.SQLITE_IOERR_NOMEM => new InsufficientMemoryException(),
        raw.SQLITE_CANTOPEN or raw.SQLITE_IOERR
            when !OperatingSystem.IsWindows() && ResourceShortage.OfErrorCode(systemError) is not null =>
            new IOException(Marshal.GetPInvokeErrorMessage(systemError), systemError),
        _ => null,
    };

    private static StoreFailure FailureOf(int primaryCode) => primaryCode switch
    {
        raw.SQLITE_CORRUPT or raw.SQLITE_NOTADB => StoreFailure.Corrupt,
        raw.SQLITE_FULL => StoreFailure.DiskFull,
        raw.SQLITE_IOERR => StoreFailure.InputOutput,
        raw.SQLITE_CANTOPEN or raw.SQLITE_PERM or raw.SQLITE_READONLY or raw.SQLITE_AUTH => StoreFailure.Inaccessible,
        raw.SQLITE_BUSY or raw.SQLITE_LOCKED => StoreFailure.InUse,
        _ => StoreFailure.Unexpected,
    };
}
