using System.Text.RegularExpressions;
using ShardedKv.Core.Wire;
using ShardedKv.Raft;
using ShardedKv.Storage.Files;
using ShardedKv.Storage.Memory;

namespace ShardedKv.Storage.RocksDb;

/// <summary>A directory with the files of a database as it was at one log position.</summary>
/// <param name="Files">All that another node needs to open it.</param>
internal sealed partial record RocksCheckpoint(string Path, LogPosition Applied, IReadOnlyList<DataFile> Files)
{
    private const int ReadBytes = 256 * 1024;

    /// <summary>RocksDB's options and its empty write-ahead log are not needed.</summary>
    public static bool IsNeededFile(string name) => NeededName().IsMatch(name);

    /// <summary>Lists the files of a checkpoint. It changes none of them.</summary>
    /// <exception cref="StoreException">The checkpoint does not open.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static RocksCheckpoint Read(string path, StoreMemory memory)
    {
        using var database = RocksDatabase.OpenToRead(path, memory);
        using var reader = new RocksReader(database);
        var files = database.DataFiles();
        var known = files.Select(file => file.Path).ToHashSet();
        files.AddRange(Directory.GetFiles(path)
            .Where(file => IsNeededFile(System.IO.Path.GetFileName(file)) && !known.Contains(file))
            .Select(file => Measure(file, CancellationToken.None)));
        return new RocksCheckpoint(path, reader.ReadState().Applied, files);
    }

    /// <summary>Reads all files.</summary>
    /// <returns>The name of one that no longer has the checksum that it was written with; null if all have.</returns>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public string? FindDamage(CancellationToken stop) =>
        Files.Where(file => Measure(file.Path, stop) != file)
            .Select(file => System.IO.Path.GetFileName(file.Path))
            .FirstOrDefault();

    private static DataFile Measure(string path, CancellationToken stop)
    {
        using var handle = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
        var (buffer, bytes, checksum) = (new byte[Math.Min(ReadBytes, RandomAccess.GetLength(handle))], 0L, 0U);
        while (RandomAccess.Read(handle, buffer, bytes) is var read and > 0)
        {
            stop.ThrowIfCancellationRequested();
            checksum = Crc32C.Continue(checksum, buffer.AsSpan(0, read));
            bytes += read;
        }

        return new DataFile(path, bytes, checksum);
    }

    [GeneratedRegex(@"\A(CURRENT|MANIFEST-[0-9]{1,20}|[0-9]{1,20}\.(sst|blob))\z")]
    private static partial Regex NeededName();
}
