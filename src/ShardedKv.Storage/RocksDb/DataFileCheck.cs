using ShardedKv.Core.Wire;
using ShardedKv.Storage.Files;

namespace ShardedKv.Storage.RocksDb;

/// <summary>Compares every byte of a database's table and blob files with the checksums that they were written with.
/// </summary>
/// <remarks>Reading rows does not do that: it skips filters and old versions, and takes blocks from the cache.</remarks>
internal static class DataFileCheck
{
    private const int StepBytes = 256 * 1024;

    /// <returns>The bytes that each step has read. No file stays open between two steps.</returns>
    /// <exception cref="StoreException">A file is damaged or missing, or cannot be read.</exception>
    public static IEnumerable<long> Steps(RocksDatabase database)
    {
        var buffer = new byte[StepBytes];
        foreach (var file in database.DataFiles())
        {
            var (at, checksum) = (0L, 0U);
            while (at < file.Bytes && Read(database, file, at, buffer) is { } read)
            {
                checksum = Crc32C.Continue(checksum, buffer.AsSpan(0, read));
                at += read;
                if (read == 0 || (at >= file.Bytes && checksum != file.Checksum))
                {
                    throw StoreException.Damaged(database.Path, $"{Path.GetFileName(file.Path)} fails its checksum");
                }

                yield return read;
            }
        }
    }

    /// <returns>Null if a compaction has replaced the file meanwhile.</returns>
    private static int? Read(RocksDatabase database, DataFile file, long at, byte[] buffer)
    {
        try
        {
            using var handle = File.OpenHandle(file.Path, share: FileShare.ReadWrite | FileShare.Delete);
            return RandomAccess.Read(handle, buffer, at);
        }
        catch (Exception failure) when (failure is FileNotFoundException or DirectoryNotFoundException)
        {
            return database.DataFiles().Contains(file)
                ? throw StoreException.Damaged(database.Path, $"{Path.GetFileName(file.Path)} is missing")
                : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw StoreException.OfDisk(database.Path, failure);
        }
    }
}
