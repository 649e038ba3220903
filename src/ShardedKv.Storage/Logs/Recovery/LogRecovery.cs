using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Format;
using ShardedKv.Storage.Logs.Index;

namespace ShardedKv.Storage.Logs.Recovery;

/// <summary>
/// Opens an existing log, or creates a new one. It scans each segment once to build the index, truncates a torn last
/// batch, and refuses to open a log with any other damage.
/// </summary>
internal static class LogRecovery
{
    /// <exception cref="LogException">The log is damaged or unreadable, or is marked after a failed sync.</exception>
    public static RecoveredLog Open(ILogFiles files, SegmentedLogOptions options)
    {
        if (SyncMark.Exists(files))
        {
            throw LogException.SyncFailed(files.PathOf(""));
        }

        return WrapDiskErrors(files, () => Recover(files, options));
    }

    /// <summary>Runs an action, and converts its I/O failures into <see cref="LogException"/>.</summary>
    public static T WrapDiskErrors<T>(ILogFiles files, Func<T> act)
    {
        try
        {
            return act();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw LogException.Of(failure, files.PathOf(""));
        }
    }

    private static RecoveredLog Recover(ILogFiles files, SegmentedLogOptions options)
    {
        var numbers = LogSegments.Find(files, out var rubbish);
        foreach (var name in rubbish)
        {
            files.Delete(name);
        }

        if (rubbish.Count > 0)
        {
            files.SyncDirectory();
        }

        return numbers.Count == 0 ? Create(files, options) : Read(files, options, numbers);
    }

    private static RecoveredLog Create(ILogFiles files, SegmentedLogOptions options)
    {
        var header = new SegmentHeader(Guid.NewGuid(), 1, 1, 1, 0);
        var file = NewSegment.Create(files, header, options.BytesOfSegment(1), static made => made.Sync());
        NewSegment.RenameToFinal(files, 1);
        files.SyncDirectory();
        var index = new StreamIndex();
        index.AddSegment(1, options.BytesOfSegment(1));
        return new RecoveredLog(header.Log, index, file, SegmentHeader.Bytes, 1, 0, 0);
    }

    private static RecoveredLog Read(ILogFiles files, SegmentedLogOptions options, IReadOnlyList<long> numbers)
    {
        var index = new StreamIndex();
        using var buffer = new SegmentBytes();
        ScannedSegment? last = null;
        for (var i = 0; i < numbers.Count; i++)
        {
            var next = i + 1 < numbers.Count ? LogSegments.ReadHeader(files, numbers[i + 1]) : null;
            last = ScannedSegment.Read(files, numbers[i], last, next, index, buffer);
        }

        return MakeTailDurable(files, options, index, last!, buffer.Last);
    }

    // From now on the log treats everything that it found as durable, so this method makes it durable. Only the last
    // batch can be unsynced, and it is written again: after a failed sync, the page cache may return data that never
    // reached the disk, and another sync alone would skip it.
    private static RecoveredLog MakeTailDurable(
        ILogFiles files, SegmentedLogOptions options, StreamIndex index, ScannedSegment last, ReadOnlySpan<byte> bytes)
    {
        var number = last.Header.Number;
        var file = files.Open(SegmentHeader.NameOf(number), writable: true);
        try
        {
            var capacity = Math.Clamp(file.Length, options.BytesOfSegment(number), options.SegmentBytes);
            if (last.TornBytes > 0)
            {
                file.SetLength(last.End);
            }

            if (last.LastBatch > 0)
            {
                file.Write(last.LastBatch, bytes[last.LastBatch..last.End]);
            }

            capacity = Math.Max(capacity, last.End);
            try
            {
                file.SetLength(capacity);
            }
            catch (IOException)
            {
                // The disk is too full to preallocate the rest of the segment, but its contents can still be served.
                capacity = last.End;
                file.SetLength(capacity);
            }

            index.Resize(number, capacity);
            file.Sync();
            files.SyncDirectory();
            return new RecoveredLog(
                last.Header.Log, index, file, last.End, last.NextBatch, last.Definitions, last.TornBytes);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
