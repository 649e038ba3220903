using System.Runtime.InteropServices;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Turns RocksDB's errors into the store's. The C interface gives only their text.</summary>
internal static class RocksFailures
{
    private const int NoMemoryCode = 12;
    private const int NoDescriptorCode = 24;

    private static readonly string[] RefusedOnWindows =
        ["Failed to create", "Failed to open", "Failed to rename", "Failed to delete"];

    /// <param name="error">What a function left in its last argument; 0 if it succeeded. It is freed.</param>
    public static void ThrowIfSet(string path, nint error)
    {
        if (error != 0)
        {
            var text = Marshal.PtrToStringUTF8(error)!;
            RocksNative.rocksdb_free(error);
            throw Of(path, text);
        }
    }

    public static StoreException Of(string path, string text)
    {
        var failure = Classified(path, text);

        // The first text is that of Unix, and the second that of Windows.
        failure.IsRefusedLink = !failure.IsDiskFull
            && (text.Contains("while link file to", StringComparison.Ordinal)
                || text.Contains("Failed to link", StringComparison.Ordinal));

        // Windows gives its reason in the user's language, so these are RocksDB's own words for the operations.
        failure.MayBeHeldFile = failure.Failure is StoreFailure.InputOutput or StoreFailure.InUse
            && RefusedOnWindows.Any(words => text.Contains(words, StringComparison.OrdinalIgnoreCase));
        return failure;
    }

    /// <remarks>The operating system's reasons come first. RocksDB reports a file that it cannot open as corruption,
    /// whatever the reason, and a sound store must not be given up because the process lacked a descriptor.</remarks>
    private static StoreException Classified(string path, string text)
    {
        var words = text.Replace(path, "", StringComparison.Ordinal);
        var detail = $"RocksDB error: {text.TrimEnd()}";
        if (Has("Too many open files") || Has("Cannot allocate memory"))
        {
            var cause = new IOException(text, Has("Too many open files") ? NoDescriptorCode : NoMemoryCode);
            return new StoreException(StoreFailure.InputOutput, path, detail, cause);
        }

        var failure = Has("No space left on device") || Has("quota exceeded") ? StoreFailure.DiskFull
            : Has("Permission denied") || Has("Read-only file system") || Has("not permitted") ? StoreFailure.Inaccessible
            : Has("While lock file") || Has("lock hold by") || Has("create lock file") ? StoreFailure.InUse
            : Has("No such file") || Has("does not exist") || Has("cannot find the file") ? StoreFailure.Corrupt
            : Has("IO error") ? StoreFailure.InputOutput
            : Has("Corruption") ? StoreFailure.Corrupt
            : Has("Not implemented") ? StoreFailure.UnknownFormat
            : StoreFailure.Unexpected;
        return failure == StoreFailure.Corrupt
            ? StoreException.Damaged(path, detail)
            : new StoreException(failure, path, detail);

        bool Has(string part) => words.Contains(part, StringComparison.OrdinalIgnoreCase);
    }
}
