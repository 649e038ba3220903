using ShardedKv.Storage.Logs.Format;

namespace ShardedKv.Storage.Logs.Index;

/// <summary>
/// Indexes the location of every live (not deleted) event, and counts the live bytes of each segment.
/// </summary>
/// <remarks>
/// <para>Recovery builds the index, and the writer thread then keeps it up to date. Both use the same method to apply
/// records, and the writer does so only after their batch is synced, so the index matches what a restart would
/// find.</para>
/// <para>Only one thread changes the index. It takes the lock for changes, and may read without it. Other threads may
/// call only <see cref="Page"/>, <see cref="Highest"/>, <see cref="HasSegment"/> and <see cref="Sizes"/>, which take
/// the lock.</para>
/// </remarks>
internal sealed class StreamIndex
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, LogStream> streams = new(StringComparer.Ordinal);
    private readonly Dictionary<long, SegmentSize> segments = [];

    public long OldestSegment { get; private set; }

    public long NewestSegment { get; private set; }

    public long TotalBytes { get; private set; }

    public long LiveBytes { get; private set; }

    /// <summary>All known persistence ids. Only the writer thread may enumerate them.</summary>
    public IEnumerable<LogStream> Streams => streams.Values;

    public long LiveBytesOf(long segment) => segments[segment].Live;

    public long BytesOf(long segment) => segments[segment].Total;

    /// <summary>
    /// Returns the state of a persistence id, and creates it if necessary. Only recovery and the writer thread may call
    /// this.
    /// </summary>
    public LogStream StreamOf(string persistenceId)
    {
        if (!streams.TryGetValue(persistenceId, out var stream))
        {
            stream = new LogStream(persistenceId);
            lock (gate)
            {
                streams.Add(persistenceId, stream);
            }
        }

        return stream;
    }

    public void AddSegment(long number, long bytes)
    {
        lock (gate)
        {
            OldestSegment = OldestSegment == 0 ? number : OldestSegment;
            NewestSegment = number;
            segments.Add(number, new SegmentSize { Total = bytes });
            TotalBytes += bytes;
        }
    }

    public void Resize(long segment, long bytes)
    {
        lock (gate)
        {
            TotalBytes += bytes - segments[segment].Total;
            segments[segment].Total = bytes;
        }
    }

    public void DropOldest()
    {
        lock (gate)
        {
            TotalBytes -= segments[OldestSegment].Total;
            segments.Remove(OldestSegment);
            OldestSegment++;
        }
    }

    public bool HasSegment(long number)
    {
        lock (gate)
        {
            return segments.ContainsKey(number);
        }
    }

    /// <summary>
    /// Returns the oldest segment that has live records, or the newest segment if no older one has any.
    /// </summary>
    public long OldestLive()
    {
        var number = OldestSegment;
        while (number < NewestSegment && segments[number].Live == 0)
        {
            number++;
        }

        return number;
    }

    /// <summary>Updates the index with records that are on disk, in the order in which they were written.</summary>
    public void Apply(long segment, IEnumerable<LocatedRecord> records)
    {
        lock (gate)
        {
            foreach (var record in records)
            {
                Apply(segment, record);
            }
        }
    }

    public long Highest(string persistenceId)
    {
        lock (gate)
        {
            return streams.TryGetValue(persistenceId, out var stream) ? stream.Highest : 0;
        }
    }

    /// <summary>Returns the locations of up to <paramref name="max"/> live events, in order.</summary>
    public List<EventAt> Page(string persistenceId, long from, long to, long max)
    {
        var page = new List<EventAt>();
        lock (gate)
        {
            if (streams.TryGetValue(persistenceId, out var stream))
            {
                stream.Events.Page(from, to, max, page);
            }
        }

        return page;
    }

    public (int Segments, long TotalBytes, long LiveBytes) Sizes()
    {
        lock (gate)
        {
            return (segments.Count, TotalBytes, LiveBytes);
        }
    }

    private void Apply(long segment, LocatedRecord record)
    {
        var stream = record.Stream;
        switch (record.Kind)
        {
            case RecordKind.Event:
                stream.Events.Append(record.Sequence, segment, record.Location);
                stream.Highest = record.Sequence;
                Add(segment, record.Location.Length);
                break;
            case RecordKind.Copy:
                if (stream.Events.Move(record.Sequence, segment, record.Location, out var former))
                {
                    Add(former.Segment, -former.Location.Length);
                }

                stream.Highest = Math.Max(stream.Highest, record.Sequence);
                Add(segment, record.Location.Length);
                break;
            case RecordKind.State:
                while (stream.Events.TryRemoveFirst(record.Sequence, out var removed))
                {
                    Add(removed.Segment, -removed.Location.Length);
                }

                stream.Deleted = record.Sequence;
                stream.Highest = Math.Max(stream.Highest, record.Highest);
                if (stream.StateSegment != 0)
                {
                    Add(stream.StateSegment, -stream.StateBytes);
                }

                (stream.StateSegment, stream.StateBytes) = (segment, record.Location.Length);
                Add(segment, record.Location.Length);
                break;
            default:
                throw new InvalidOperationException($"a record of kind {record.Kind} cannot be indexed");
        }

        (stream.PendingDeleted, stream.PendingHighest) = (stream.Deleted, stream.Highest);
    }

    // A segment that is not in the index has been deleted, and held no live records.
    private void Add(long segment, int bytes)
    {
        if (segments.TryGetValue(segment, out var size))
        {
            size.Live += bytes;
            LiveBytes += bytes;
        }
    }

    private sealed class SegmentSize
    {
        public long Total { get; set; }

        public long Live { get; set; }
    }
}
