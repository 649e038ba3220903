using ShardedKv.Storage.Files;
using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Format;
using ShardedKv.Storage.Logs.Index;
using ShardedKv.Storage.Logs.Recovery;

namespace ShardedKv.Storage.Logs;

/// <summary>Makes a log usable again after a failed sync.</summary>
/// <remarks>
/// Each batch is synced before the next is written, so only the newest segment can have data that is in the page cache
/// but not on disk. The repair checks all segments, and copies the newest into a new file, whose sync can be trusted.
/// It reports damage instead of truncating it, because the damaged data may have been acknowledged.
/// </remarks>
internal static class LogRepair
{
    /// <exception cref="LogException">The log is damaged or in use, or the disk failed.</exception>
    public static LogRepairReport Run(string directory) => Locked(directory, files => Run(files));

    /// <summary>Checks the log as <see cref="Run(string)"/> does, but does not repair it.</summary>
    /// <exception cref="LogException">The log is damaged or in use, or the disk failed.</exception>
    public static LogRepairReport Check(string directory) => Locked(directory, files => Run(files, isCheck: true));

    internal static LogRepairReport Run(ILogFiles files, bool isCheck = false) =>
        LogRecovery.WrapDiskErrors(files, () =>
    {
        var numbers = LogSegments.Find(files, out _);
        var index = new StreamIndex();
        using var buffer = new SegmentBytes();
        ScannedSegment? last = null;
        for (var i = 0; i < numbers.Count; i++)
        {
            var next = i + 1 < numbers.Count ? LogSegments.ReadHeader(files, numbers[i + 1]) : null;
            last = ScannedSegment.Read(files, numbers[i], last, next, index, buffer);
        }

        if (last is not null && !isCheck)
        {
            WriteAnew(files, last, buffer.Last);
        }

        var marked = SyncMark.Exists(files);
        if (marked && !isCheck)
        {
            SyncMark.Remove(files);
        }

        return new LogRepairReport(numbers.Count, last?.TornBytes ?? 0, marked);
    });

    private static LogRepairReport Locked(string directory, Func<DiskLogFiles, LogRepairReport> work)
    {
        var path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(directory));
        using var heldLock = SegmentedLog.Lock(path);
        return work(new DiskLogFiles(path));
    }

    private static void WriteAnew(ILogFiles files, ScannedSegment last, ReadOnlySpan<byte> bytes)
    {
        var name = SegmentHeader.NameOf(last.Header.Number);
        var unfinished = name + Durably.UnfinishedSuffix;
        files.Delete(unfinished);
        using (var file = files.Create(unfinished, last.End))
        {
            file.Write(0, bytes.Slice(0, last.End));
            file.Sync();
        }

        files.Rename(unfinished, name);
        files.SyncDirectory();
    }
}
