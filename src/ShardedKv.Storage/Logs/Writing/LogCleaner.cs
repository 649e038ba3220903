using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Format;
using ShardedKv.Storage.Logs.Index;
using ShardedKv.Storage.Logs.Reading;

namespace ShardedKv.Storage.Logs.Writing;

/// <summary>
/// Bounds the size of the log by copying the live records of the oldest segment to the end, so that the segment can be
/// deleted. It runs on the writer thread, in bounded steps between the callers' batches.
/// </summary>
/// <remarks>
/// <para>Cleaning starts when the files exceed <see cref="LiveFactor"/> times the live bytes plus
/// <see cref="SpareSegments"/> segments. One pass copies at most the live bytes, and frees at least as much. Each step
/// copies at least as much as was written since the previous one, so during a pass the files stay below twice
/// <see cref="LiveFactor"/> times the live bytes plus a few segments.</para>
/// <para>Segments are always deleted oldest first. Cleaning the emptiest segment first would copy less, but it could
/// remove a deletion record before the events that it deletes, and recovery would then bring those events back.</para>
/// </remarks>
internal sealed class LogCleaner(
    ILogFiles files, SegmentedLogOptions options, StreamIndex index, LogAppender appender) : IDisposable
{
    public const int LiveFactor = 2;
    public const int SpareSegments = 3;

    // The number of events to look up in the index at a time.
    private const int EventsMax = 1024;

    private readonly Queue<LogStream> toCopy = [];
    private ILogFile? victim;
    private long victimNumber;
    private long writtenBefore;
    private byte[] buffer = [];

    // After a failure, cleaning pauses until a caller's batch succeeds or SaveSpace is called, so that it does not
    // retry endlessly on a full disk.
    private bool isBlocked;

    public bool IsDue =>
        !isBlocked && appender.Failure is null && (DeadBytes() >= appender.SegmentBytes || IsTooLarge());

    public void Unblock() => isBlocked = false;

    /// <summary>
    /// Call when no cleaning is due. What has been written so far then does not enlarge the next step.
    /// </summary>
    public void MarkIdle()
    {
        writtenBefore = appender.Written;

        // An open segment would keep its disk space after it is deleted.
        victim?.Dispose();
        victim = null;
    }

    /// <summary>
    /// Does one step of cleaning: it either starts a new segment, which deletes the obsolete ones, or copies some live
    /// records.
    /// </summary>
    /// <param name="batch">The writer's batch, which is empty before and after the call.</param>
    public void Step(LogBatch batch)
    {
        try
        {
            var oldest = index.OldestLive();
            if (DeadBytes() >= appender.SegmentBytes || oldest == appender.Segment)
            {
                appender.Roll();
            }
            else
            {
                CopyFrom(oldest, batch);
            }
        }
        catch (LogException failure)
        {
            // A disk failure needs no report here, because the callers' next write will meet it too. A damaged record
            // stops the log, because cleaning must not silently drop it.
            isBlocked = true;
            toCopy.Clear();
            if (failure.Failure == LogFailure.Damaged)
            {
                appender.Stop(failure);
            }
        }
        finally
        {
            if (!batch.IsEmpty)
            {
                batch.End(kept: false);
            }
        }

        writtenBefore = appender.Written;
    }

    public void Dispose() => victim?.Dispose();

    private bool IsTooLarge() =>
        TakenBytes > (LiveFactor * index.LiveBytes) + (SpareSegments * appender.SegmentBytes)
        && (index.OldestLive() != appender.Segment || !appender.IsSegmentEmpty);

    // On a nearly full disk, preallocated space does not count as waste, because votes and deletions are written to it.
    private long TakenBytes => index.TotalBytes - (appender.SavesSpace ? appender.UnusedBytes : 0);

    // Returns the size of the oldest segments without live records, which are deleted when the next segment starts.
    private long DeadBytes()
    {
        var dead = 0L;
        var first = index.OldestLive();
        for (var number = index.OldestSegment; number < first; number++)
        {
            dead += index.BytesOf(number);
        }

        return dead;
    }

    private void CopyFrom(long number, LogBatch batch)
    {
        SelectVictim(number);
        var budget = Math.Max(options.CopyBytesMax, appender.Written - writtenBefore);
        var page = new List<EventAt>();
        var from = 0L;
        while (budget > 0 && toCopy.TryPeek(out var stream))
        {
            page.Clear();
            stream.Events.PageIn(number, from, EventsMax, page);
            if (page.Count == 0)
            {
                CopyState(stream, number, batch);
                toCopy.Dequeue();
                from = 0;
                continue;
            }

            for (var i = 0; i < page.Count && budget > 0; i++)
            {
                var bytes = Read(page[i]);
                EnsureCapacity(batch, LogBatch.DefinitionSize(stream) + RecordFrame.HeaderBytes + bytes.Length);
                batch.Copy(stream, page[i].Sequence, bytes);
                budget -= page[i].Location.Length;
                from = page[i].Sequence + 1;
            }
        }

        Commit(batch);
    }

    private void CopyState(LogStream stream, long number, LogBatch batch)
    {
        if (stream.StateSegment == number)
        {
            EnsureCapacity(batch, LogBatch.StateSize(stream));
            batch.State(stream, stream.Deleted, stream.Highest);
        }
    }

    private void SelectVictim(long number)
    {
        if (victimNumber == number && victim is not null)
        {
            if (toCopy.Count > 0)
            {
                return;
            }
        }
        else
        {
            victim?.Dispose();
            victim = null;
            victim = OpenVictim(number);
            victimNumber = number;
        }

        toCopy.Clear();
        foreach (var stream in index.Streams)
        {
            if (stream.StateSegment == number || stream.Events.HasIn(number))
            {
                toCopy.Enqueue(stream);
            }
        }
    }

    private ILogFile OpenVictim(long number)
    {
        try
        {
            return files.Open(SegmentHeader.NameOf(number), writable: false);
        }
        catch (IOException failure)
        {
            throw LogException.Of(failure, files.PathOf(SegmentHeader.NameOf(number)));
        }
    }

    private ReadOnlySpan<byte> Read(EventAt live)
    {
        if (buffer.Length < live.Location.Length)
        {
            buffer = new byte[Math.Max(live.Location.Length, 64 * 1024)];
        }

        var path = files.PathOf(SegmentHeader.NameOf(live.Segment));
        try
        {
            var read = victim!.Read(live.Location.Offset, buffer.AsSpan(0, live.Location.Length));
            return EventReader.Check(buffer.AsSpan(0, read), live, path);
        }
        catch (IOException failure)
        {
            throw LogException.Of(failure, path);
        }
    }

    private void EnsureCapacity(LogBatch batch, int bytes)
    {
        if (!batch.IsEmpty
            && (batch.RecordsEnd + bytes > options.BatchBytesMax || !appender.HasCapacity(batch, bytes, 0)))
        {
            Commit(batch);
        }

        if (batch.IsEmpty)
        {
            if (!appender.HasCapacity(batch, bytes, 0))
            {
                appender.Roll(bytes);
            }

            appender.Begin(batch);
        }
    }

    private void Commit(LogBatch batch)
    {
        if (!batch.IsEmpty)
        {
            appender.Commit(batch);
            batch.End(kept: true);
        }
    }
}
