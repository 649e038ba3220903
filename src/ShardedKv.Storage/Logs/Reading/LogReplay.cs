using ShardedKv.Storage.Logs.Disk;
using ShardedKv.Storage.Logs.Format;
using ShardedKv.Storage.Logs.Index;

namespace ShardedKv.Storage.Logs.Reading;

/// <summary>
/// Reads the events of one persistence id for a single replay. It keeps one segment open at a time, and fetches nearby
/// records with a single read.
/// </summary>
/// <remarks>
/// It runs concurrently with the writer thread. If the cleaner deletes a segment meanwhile, the replay looks up the
/// events' new locations and continues.
/// </remarks>
internal sealed class LogReplay(ILogFiles files, StreamIndex index) : IDisposable
{
    /// <summary>The number of events to look up in the index at a time.</summary>
    private const int PageMax = 4096;

    /// <summary>The maximum size of one read, unless a single record is larger.</summary>
    private const int ReadBytesMax = 1024 * 1024;

    /// <summary>The largest gap between two records that are still fetched with a single read.</summary>
    private const int GapBytesMax = 4096;

    private byte[] buffer = [];
    private ILogFile? file;
    private long segment;

    public void Run(string persistenceId, long from, long to, long max, LogEventReader reader)
    {
        while (max > 0 && from <= to)
        {
            var page = index.Page(persistenceId, from, to, Math.Min(max, PageMax));
            var given = 0;
            while (given < page.Count && TryRead(page, ref given, reader))
            {
            }

            if (given > 0)
            {
                from = page[given - 1].Sequence + 1;
                max -= given;
            }

            if (page.Count == 0)
            {
                return;
            }
        }
    }

    public void Dispose() => file?.Dispose();

    // Returns false if the cleaner has deleted the segment, so that the rest of the page must be looked up again.
    private bool TryRead(List<EventAt> page, ref int given, LogEventReader reader)
    {
        var first = page[given];
        if (!TryOpen(first.Segment))
        {
            return false;
        }

        var (count, bytes) = CoalesceReads(page, given);
        if (buffer.Length < bytes)
        {
            buffer = GC.AllocateUninitializedArray<byte>(Math.Max(bytes, 64 * 1024));
        }

        var path = files.PathOf(SegmentHeader.NameOf(segment));
        int read;
        try
        {
            read = file!.Read(first.Location.Offset, buffer.AsSpan(0, bytes));
        }
        catch (IOException failure)
        {
            throw LogException.Of(failure, path);
        }

        // A deleted segment is shortened step by step, also while it is open here.
        if (read < bytes && !index.HasSegment(segment))
        {
            return false;
        }

        for (var i = 0; i < count; i++)
        {
            var at = page[given];
            var start = Math.Min(read, (int)(at.Location.Offset - first.Location.Offset));
            reader(
                at.Sequence,
                EventReader.Check(buffer.AsSpan(start, Math.Min(at.Location.Length, read - start)), at, path));
            given++;
        }

        return true;
    }

    /// <summary>Returns how many of the page's next records one read can fetch, and the size of that read.</summary>
    private static (int Count, int Bytes) CoalesceReads(List<EventAt> page, int from)
    {
        var first = page[from];
        var end = (long)first.Location.Offset + first.Location.Length;
        var count = 1;
        while (from + count < page.Count)
        {
            var next = page[from + count];
            var nextEnd = (long)next.Location.Offset + next.Location.Length;
            if (next.Segment != first.Segment
                || next.Location.Offset < end
                || next.Location.Offset - end > GapBytesMax
                || nextEnd - first.Location.Offset > ReadBytesMax)
            {
                break;
            }

            end = nextEnd;
            count++;
        }

        return (count, (int)(end - first.Location.Offset));
    }

    private bool TryOpen(long wanted)
    {
        if (file is not null && segment == wanted)
        {
            return true;
        }

        file?.Dispose();
        file = null;
        var name = SegmentHeader.NameOf(wanted);
        try
        {
            file = files.Open(name, writable: false);
        }
        catch (FileNotFoundException failure)
        {
            return index.HasSegment(wanted)
                ? throw LogException.Damaged(files.PathOf(name), 0, $"segment {wanted}", "no such file", failure)
                : false;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw LogException.Of(failure, files.PathOf(name));
        }

        segment = wanted;
        return true;
    }
}
