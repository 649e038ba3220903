using System.Diagnostics;
using ShardedKv.Core.Failures;
using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Format;
using ShardedKv.Storage.Logs.Index;
using ShardedKv.Storage.Logs.Recovery;

namespace ShardedKv.Storage.Logs.Writing;

/// <summary>The segment that is written to, and the way to the next one. The writer's thread only.</summary>
/// <remarks>
/// A failed write is taken back: the file is cut to its last good end and that is synced before anything else is written, so that what
/// the failed write left cannot be met again behind a later batch. When that fails too, the log stops. After a failed sync it stops in
/// any case, and the directory is marked: the system may have dropped what it could not write, and would answer the next sync with
/// success.
/// </remarks>
internal sealed class LogAppender : IDisposable
{
    private readonly ILogFiles files;
    private readonly StreamIndex index;
    private readonly SegmentedLogOptions options;
    private readonly Guid log;
    private readonly List<long> undeleted = [];
    private ILogFile file;
    private long segment;
    private long end;
    private long capacity;
    private long nextBatch;
    private LogException? failure;

    // The directory has changed and could not be opened to sync it. Nothing is written before that is made up for.
    private bool areNamesUnsynced;
    private long batches;
    private long syncTicks;

    public LogAppender(ILogFiles files, SegmentedLogOptions options, RecoveredLog recovered)
    {
        this.files = files;
        this.options = options;
        index = recovered.Index;
        log = recovered.Log;
        file = recovered.File;
        segment = index.NewestSegment;
        end = recovered.End;
        capacity = index.BytesOf(segment);
        nextBatch = recovered.NextBatch;
    }

    /// <summary>Why the log is stopped for good.</summary>
    public LogException? Failure => Volatile.Read(ref failure);

    public long Batches => Interlocked.Read(ref batches);

    public TimeSpan SyncTime => Stopwatch.GetElapsedTime(0, Interlocked.Read(ref syncTicks));

    /// <summary>Bytes of whole batches, since the log was opened.</summary>
    public long Written { get; private set; }

    public bool IsNew => end == SegmentHeader.Bytes;

    public long Segment => segment;

    /// <summary>Preallocated in the newest segment and not written yet.</summary>
    public long UnusedBytes => capacity - end;

    /// <summary>As in <see cref="SegmentedLog.SaveSpace"/>.</summary>
    public bool SavesSpace { get; set; }

    /// <summary>The size of the next segment, unless a write needs more.</summary>
    public long SegmentBytes => SavesSpace ? options.SmallSegmentBytes : options.SegmentBytes;

    /// <summary>Whether records of so many bytes fit behind the batch's own.</summary>
    public bool HasRoom(LogBatch batch, long bytes, int reserve)
    {
        var recordsEnd = Math.Max(batch.RecordsEnd, BatchFrame.HeaderBytes) + bytes;
        return recordsEnd <= int.MaxValue - BatchFrame.Overhead && end + BatchFrame.LengthOf((int)recordsEnd) <= capacity - reserve;
    }

    public void Begin(LogBatch batch) => batch.Begin(segment, end);

    /// <summary>Appends and syncs. When it throws, the log is as it was before, or stopped.</summary>
    /// <exception cref="LogException">Why the batch is not kept.</exception>
    public void Commit(LogBatch batch)
    {
        SyncNamesIfChanged();
        var bytes = batch.Finish(log, nextBatch);
        try
        {
            file.Write(end, bytes.Span);
        }
        catch (Exception cause) when (IsOfTheDisk(cause))
        {
            TakeBack(cause);
            throw LogException.Of(cause, files.PathOf(SegmentHeader.NameOf(segment)));
        }

        var begun = Stopwatch.GetTimestamp();
        Sync(file, segment);
        Interlocked.Add(ref syncTicks, Stopwatch.GetTimestamp() - begun);
        Interlocked.Increment(ref batches);
        end += bytes.Length;
        Written += bytes.Length;
        nextBatch++;
        index.Apply(segment, batch.Records);
    }

    /// <summary>Goes on in a new segment, and drops the oldest ones that nothing lives in.</summary>
    /// <param name="recordBytes">Records that have to fit into the new segment.</param>
    /// <exception cref="LogException">Nothing can be written now.</exception>
    public void Roll(long recordBytes = 0)
    {
        SyncNamesIfChanged();
        var bytes = Math.Min(options.SegmentBytes, SegmentBytes + recordBytes);
        var next = segment + 1;
        var path = files.PathOf(SegmentHeader.NameOf(next));
        var first = index.OldestLive();
        first = first == segment && index.LiveBytesOf(segment) == 0 ? next : first;
        var header = new SegmentHeader(log, next, first, nextBatch, end);
        ILogFile? created = null;
        try
        {
            created = NewSegment.Create(files, header, bytes, made => Sync(made, next));

            // The old one ends where the new one's header says. A longer one would hold zeros that look like lost batches.
            file.SetLength(end);
            Sync(file, segment);
            capacity = end;
            index.Resize(segment, end);
        }
        catch (Exception cause)
        {
            created?.Dispose();
            throw IsOfTheDisk(cause) ? LogException.Of(cause, path) : cause;
        }

        try
        {
            NewSegment.Name(files, next);
        }
        catch (Exception cause) when (IsOfTheDisk(cause))
        {
            // It is not known whether the name is there: the old segment may be written no more, nor the new one.
            created.Dispose();
            throw Stop(LogException.Of(cause, path));
        }

        file.Dispose();
        file = created;
        segment = next;
        end = SegmentHeader.Bytes;
        capacity = bytes;
        index.AddSegment(next, capacity);
        SyncNames();
        Drop(first);
        if (SavesSpace)
        {
            files.FreeSpace();
        }
    }

    public void Dispose()
    {
        file.Dispose();
        files.FreeSpace();
    }

    private static bool IsOfTheDisk(Exception cause) => cause is IOException or UnauthorizedAccessException;

    private void TakeBack(Exception cause)
    {
        try
        {
            file.SetLength(end);
            try
            {
                file.SetLength(capacity);
            }
            catch (IOException)
            {
                // No room to go on here; the next write begins a segment, or fails likewise.
                file.SetLength(end);
                capacity = end;
                index.Resize(segment, end);
            }
        }
        catch (Exception again) when (IsOfTheDisk(again))
        {
            throw Stop(LogException.Of(cause, files.PathOf(SegmentHeader.NameOf(segment))));
        }

        Sync(file, segment);
    }

    private void Sync(ILogFile synced, long number)
    {
        try
        {
            synced.Sync();
        }
        catch (Exception cause) when (IsOfTheDisk(cause))
        {
            throw StopForRepair(files.PathOf(SegmentHeader.NameOf(number)), cause);
        }
    }

    private void SyncNamesIfChanged()
    {
        if (areNamesUnsynced)
        {
            SyncNames();
        }
    }

    private void SyncNames()
    {
        areNamesUnsynced = true;
        try
        {
            files.SyncDirectory();
            areNamesUnsynced = false;
        }
        catch (IOException cause) when (ResourceShortage.IsCauseOf(cause))
        {
            // Only the opening of the directory reports a shortage. No sync was tried, so none has failed.
            throw LogException.Of(cause, files.PathOf(""));
        }
        catch (Exception cause) when (IsOfTheDisk(cause))
        {
            throw StopForRepair(files.PathOf(""), cause);
        }
    }

    private LogException StopForRepair(string path, Exception cause)
    {
        var reason = Stop(LogException.SyncFailed(path, cause));
        SyncMark.Leave(files);
        return reason;
    }

    /// <summary>The first reason stays: a later shortage must not hide a failed sync.</summary>
    public LogException Stop(LogException reason)
    {
        Interlocked.CompareExchange(ref failure, reason, null);
        return reason;
    }

    // Oldest first, one durable before the next: what a crash leaves has no hole. A file that cannot be deleted is tried again with the
    // next ones; it takes room and means nothing.
    private void Drop(long first)
    {
        while (index.OldestSegment < first)
        {
            undeleted.Add(index.OldestSegment);
            index.DropOldest();
        }

        while (undeleted.Count > 0)
        {
            try
            {
                files.DeleteInBackground(SegmentHeader.NameOf(undeleted[0]));
            }
            catch (Exception cause) when (IsOfTheDisk(cause))
            {
                return;
            }

            SyncNames();
            undeleted.RemoveAt(0);
        }
    }
}
