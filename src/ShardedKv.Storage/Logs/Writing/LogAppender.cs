using System.Diagnostics;
using ShardedKv.Core.Failures;
using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Format;
using ShardedKv.Storage.Logs.Index;
using ShardedKv.Storage.Logs.Recovery;

namespace ShardedKv.Storage.Logs.Writing;

/// <summary>
/// Appends batches to the newest segment, starts new segments and deletes obsolete ones. Only the writer thread calls
/// it, except that any thread may read <see cref="Failure"/>, <see cref="Batches"/> and <see cref="SyncTime"/>.
/// </summary>
/// <remarks>
/// <para>A failed write is rolled back. The file is truncated to the end of the last good batch and synced before
/// anything else is written, so that remains of the failed write cannot appear after a later batch. If the rollback
/// fails, the log stops.</para>
/// <para>A failed sync always stops the log and leaves a <see cref="SyncMark"/>, because the kernel may have dropped
/// the pages that it could not write, and would report success for the next sync.</para>
/// </remarks>
internal sealed class LogAppender : IDisposable
{
    /// <summary>For larger batches, writing every byte twice would cost more than it saves.</summary>
    private const int SmallBatchBytesMax = 32 * 1024;

    /// <summary>A busy log has some small batches among its large ones, so the average of about so many counts.
    /// </summary>
    private const int AveragedBatches = 8;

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
    private int averageBatchBytes;
    private LogException? failure;

    // True if the directory has changed but could not be opened for a sync. Nothing is written until that sync
    // succeeds.
    private bool isDirectoryUnsynced;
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

    /// <summary>The failure that permanently stopped the log, or null while it works.</summary>
    public LogException? Failure => Volatile.Read(ref failure);

    public long Batches => Interlocked.Read(ref batches);

    public TimeSpan SyncTime => Stopwatch.GetElapsedTime(0, Interlocked.Read(ref syncTicks));

    /// <summary>The total size of the batches written since the log was opened.</summary>
    public long Written { get; private set; }

    public bool IsSegmentEmpty => end == SegmentHeader.Bytes;

    public long Segment => segment;

    /// <summary>The preallocated bytes of the newest segment that have not been written yet.</summary>
    public long UnusedBytes => capacity - end;

    /// <summary>See <see cref="SegmentedLog.SaveSpace"/>.</summary>
    public bool SavesSpace { get; set; }

    /// <summary>The size of the next segment, unless the log is new or a write needs more.</summary>
    public long SegmentBytes => SavesSpace ? options.SmallSegmentBytes : options.SegmentBytes;

    /// <summary>
    /// Whether the batch still fits into the segment with <paramref name="bytes"/> more of records, and leaves
    /// <paramref name="reserve"/> bytes free.
    /// </summary>
    public bool HasCapacity(LogBatch batch, long bytes, int reserve)
    {
        var recordsEnd = Math.Max(batch.RecordsEnd, BatchFrame.HeaderBytes) + bytes;
        return recordsEnd <= int.MaxValue - BatchFrame.Overhead
            && end + BatchFrame.LengthOf((int)recordsEnd) <= capacity - reserve;
    }

    public void Begin(LogBatch batch) => batch.Begin(segment, end);

    /// <summary>
    /// Writes and syncs the batch, and then updates the index. If it throws, the log is either unchanged or stopped.
    /// </summary>
    /// <exception cref="LogException">The batch could not be written or synced.</exception>
    public void Commit(LogBatch batch)
    {
        SyncDirectoryIfChanged();
        var bytes = batch.Finish(log, nextBatch);
        try
        {
            file.Write(end, bytes.Span);
            averageBatchBytes += (bytes.Length - averageBatchBytes) / AveragedBatches;
            if (averageBatchBytes <= SmallBatchBytesMax && !SavesSpace)
            {
                file.PrepareAppends(end + bytes.Length);
            }
        }
        catch (Exception cause) when (IsDiskError(cause))
        {
            RollBackWrite(cause);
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

    /// <summary>Starts a new segment, and deletes the oldest segments that have no live records.</summary>
    /// <param name="recordBytes">The size of the records that must fit into the new segment.</param>
    /// <exception cref="LogException">The disk failed or is full.</exception>
    public void Roll(long recordBytes = 0)
    {
        SyncDirectoryIfChanged();
        var next = segment + 1;
        var bytes = Math.Min(options.SegmentBytes, Math.Min(SegmentBytes, options.BytesOfSegment(next)) + recordBytes);
        var path = files.PathOf(SegmentHeader.NameOf(next));
        var first = index.OldestLive();
        first = first == segment && index.LiveBytesOf(segment) == 0 ? next : first;
        var header = new SegmentHeader(log, next, first, nextBatch, end);
        ILogFile? created = null;
        try
        {
            created = NewSegment.Create(files, header, bytes, made => Sync(made, next));

            // The old segment must end where the new header says. Trailing zeros would look like lost batches.
            file.SetLength(end);
            Sync(file, segment);
            capacity = end;
            index.Resize(segment, end);
        }
        catch (Exception cause)
        {
            created?.Dispose();
            throw IsDiskError(cause) ? LogException.Of(cause, path) : cause;
        }

        try
        {
            NewSegment.RenameToFinal(files, next);
        }
        catch (Exception cause) when (IsDiskError(cause))
        {
            // It is unknown whether the rename took effect, so neither segment can safely be written.
            created.Dispose();
            throw Stop(LogException.Of(cause, path));
        }

        file.Dispose();
        file = created;
        segment = next;
        end = SegmentHeader.Bytes;
        capacity = bytes;
        index.AddSegment(next, capacity);
        SyncDirectory();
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

    private static bool IsDiskError(Exception cause) => cause is IOException or UnauthorizedAccessException;

    private void RollBackWrite(Exception cause)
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
                // The disk is too full to preallocate again. The next write starts a new segment, or fails too.
                file.SetLength(end);
                capacity = end;
                index.Resize(segment, end);
            }
        }
        catch (Exception again) when (IsDiskError(again))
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
        catch (Exception cause) when (IsDiskError(cause))
        {
            throw StopForRepair(files.PathOf(SegmentHeader.NameOf(number)), cause);
        }
    }

    private void SyncDirectoryIfChanged()
    {
        if (isDirectoryUnsynced)
        {
            SyncDirectory();
        }
    }

    private void SyncDirectory()
    {
        isDirectoryUnsynced = true;
        try
        {
            files.SyncDirectory();
            isDirectoryUnsynced = false;
        }
        catch (IOException cause) when (ResourceShortage.IsCauseOf(cause))
        {
            // A shortage can only come from opening the directory. No sync was tried, so none has failed.
            throw LogException.Of(cause, files.PathOf(""));
        }
        catch (Exception cause) when (IsDiskError(cause))
        {
            throw StopForRepair(files.PathOf(""), cause);
        }
    }

    private LogException StopForRepair(string path, Exception cause)
    {
        var reason = Stop(LogException.SyncFailed(path, cause));
        SyncMark.TryCreate(files);
        return reason;
    }

    /// <summary>Stops the log. The first reason is kept, so that a later shortage cannot hide a failed sync.</summary>
    public LogException Stop(LogException reason)
    {
        Interlocked.CompareExchange(ref failure, reason, null);
        return reason;
    }

    // Deletes the segments before the given one, oldest first. Each deletion is synced before the next, so a crash
    // leaves no gap in the numbers. A file that cannot be deleted only wastes space, and is retried on the next call.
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
            catch (Exception cause) when (IsDiskError(cause))
            {
                return;
            }

            SyncDirectory();
            undeleted.RemoveAt(0);
        }
    }
}
