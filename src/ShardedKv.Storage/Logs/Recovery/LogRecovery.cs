using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Format;
using ShardedKv.Storage.Logs.Index;

namespace ShardedKv.Storage.Logs.Recovery;

/// <summary>Opens what a log left behind, or makes a new one: reads each segment once, cuts a torn batch at the end, refuses damage.</summary>
internal static class LogRecovery
{
    /// <exception cref="LogException">The log is damaged, marked or not to be read.</exception>
    public static RecoveredLog Open(ILogFiles files, SegmentedLogOptions options)
    {
        if (SyncMark.IsLeft(files))
        {
            throw LogException.SyncFailed(files.PathOf(""));
        }

        return OnDisk(files, () => Recover(files, options));
    }

    /// <summary>Gives the disk's failures the log's words.</summary>
    public static T OnDisk<T>(ILogFiles files, Func<T> act)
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
        var file = NewSegment.Create(files, header, options.SegmentBytes, static made => made.Sync());
        NewSegment.Name(files, 1);
        files.SyncDirectory();
        var index = new StreamIndex();
        index.AddSegment(1, options.SegmentBytes);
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

        return Settle(files, options, index, last!, buffer.Last);
    }

    // What is found is taken for durable from here on, so it is made so. Only the last batch can be unsynced, and it is written again: after
    // a sync that failed, a page may read back that is on no disk, and a further sync would pass over it.
    private static RecoveredLog Settle(ILogFiles files, SegmentedLogOptions options, StreamIndex index, ScannedSegment last, ReadOnlySpan<byte> bytes)
    {
        var number = last.Header.Number;
        var file = files.Open(SegmentHeader.NameOf(number), writable: true);
        try
        {
            if (last.TornBytes > 0)
            {
                file.SetLength(last.End);
            }

            if (last.LastBatch > 0)
            {
                file.Write(last.LastBatch, bytes[last.LastBatch..last.End]);
            }

            var capacity = Math.Max(options.SegmentBytes, last.End);
            try
            {
                file.SetLength(capacity);
            }
            catch (IOException)
            {
                // No room to go on in this segment, which is no reason to refuse what it holds.
                capacity = last.End;
                file.SetLength(capacity);
            }

            index.Resize(number, capacity);
            file.Sync();
            files.SyncDirectory();
            return new RecoveredLog(last.Header.Log, index, file, last.End, last.NextBatch, last.Definitions, last.TornBytes);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }
}
