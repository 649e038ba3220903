namespace ShardedKv.Storage.Files;

/// <summary>A store's path is a file if SQLite holds the store, and a directory if RocksDB does.</summary>
internal static class StorePaths
{
    public static bool IsRocksDb(string path) => Directory.Exists(path);

    /// <summary>Deletes a file, or a directory with all that is in it. Does nothing if there is neither.</summary>
    public static void Delete(string path)
    {
        if (Directory.Exists(path))
        {
            Patiently.DeleteDirectory(path, recursive: true);
        }
        else
        {
            Patiently.Delete(path);
        }
    }
}
