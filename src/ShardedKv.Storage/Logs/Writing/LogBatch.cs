using System.Buffers.Binary;
using ShardedKv.Storage.Logs.Format;
using ShardedKv.Storage.Logs.Index;

namespace ShardedKv.Storage.Logs.Writing;

/// <summary>
/// Builds the bytes of one batch in a reusable buffer. The batch's segment and offset must be known in advance, because
/// the checksums include them.
/// </summary>
/// <remarks>
/// For each batch, the writer thread calls <see cref="Begin"/>, adds records, calls <see cref="Finish"/> to get the
/// bytes, and calls <see cref="End"/> with the outcome of the write.
/// </remarks>
/// <param name="segment">The segment that is being written.</param>
/// <param name="definitions">The number of persistence ids that this segment already defines.</param>
internal sealed class LogBatch(long segment, int definitions)
{
    private const int BufferBytesMin = 64 * 1024;

    private readonly List<LocatedRecord> records = [];
    private readonly List<LogStream> defined = [];
    private byte[] buffer = new byte[BufferBytesMin];
    private int definitions = definitions;

    public long Segment { get; private set; } = segment;

    public long Offset { get; private set; }

    /// <summary>The offset in the batch at which the last record ends, or 0 between batches.</summary>
    public int RecordsEnd { get; private set; }

    public bool IsEmpty => records.Count == 0;

    public IReadOnlyList<LocatedRecord> Records => records;

    public bool HasGrown => buffer.Length > BufferBytesMin;

    /// <summary>Returns the size of an event's record.</summary>
    public static long SizeOf(LogEvent logEvent) => RecordFrame.HeaderBytes + logEvent.Length;

    /// <summary>
    /// Returns the size of the record that defines the persistence id, which each segment needs once.
    /// </summary>
    public static int DefinitionSize(LogStream stream) => RecordFrame.HeaderBytes + stream.Utf8.Length;

    public static int StateSize(LogStream stream) => DefinitionSize(stream) + RecordFrame.HeaderBytes + sizeof(long);

    public void Begin(long segment, long offset)
    {
        if (segment != Segment)
        {
            definitions = 0;
        }

        records.Clear();
        defined.Clear();
        (Segment, Offset, RecordsEnd) = (segment, offset, BatchFrame.HeaderBytes);
    }

    public void Event(LogStream stream, LogEvent logEvent)
    {
        var payload = Reserve(stream, (int)logEvent.Length);
        logEvent.Head.Span.CopyTo(payload);
        logEvent.Body.Span.CopyTo(payload[logEvent.Head.Length..]);
        logEvent.Tail.Span.CopyTo(payload[^logEvent.Tail.Length..]);
        Add(RecordKind.Event, stream, logEvent.SequenceNumber, payload.Length);
        stream.PendingHighest = logEvent.SequenceNumber;
    }

    public void Copy(LogStream stream, long sequence, ReadOnlySpan<byte> bytes)
    {
        var payload = Reserve(stream, bytes.Length);
        bytes.CopyTo(payload);
        Add(RecordKind.Copy, stream, sequence, payload.Length);
    }

    public void State(LogStream stream, long deleted, long highest)
    {
        var payload = Reserve(stream, sizeof(long));
        BinaryPrimitives.WriteInt64LittleEndian(payload, highest);
        Add(RecordKind.State, stream, deleted, payload.Length, highest);
        stream.PendingDeleted = deleted;
    }

    /// <summary>
    /// Completes the batch and returns its bytes, which are valid until the next <see cref="Begin"/>.
    /// </summary>
    public ReadOnlyMemory<byte> Finish(Guid log, long number)
    {
        var length = BatchFrame.LengthOf(RecordsEnd);
        Grow(length);
        BatchFrame.Seal(buffer.AsSpan(0, length), RecordsEnd, log, Segment, Offset, number);
        return buffer.AsMemory(0, length);
    }

    /// <summary>
    /// Ends the batch. If it was not stored, this undoes its pending changes, and refuses further writes for the
    /// persistence ids that had events in it.
    /// </summary>
    public void End(bool kept)
    {
        if (!kept)
        {
            definitions -= defined.Count;
            foreach (var stream in defined)
            {
                stream.DefinedIn = 0;
            }

            foreach (var record in records)
            {
                record.Stream.IsRefused |= record.Kind == RecordKind.Event;
                (record.Stream.PendingDeleted, record.Stream.PendingHighest) =
                    (record.Stream.Deleted, record.Stream.Highest);
            }
        }

        records.Clear();
        defined.Clear();
        RecordsEnd = 0;
    }

    /// <summary>Releases the memory that large batches needed. Call it only between batches.</summary>
    public void Shrink() => buffer = new byte[BufferBytesMin];

    private Span<byte> Reserve(LogStream stream, int payloadBytes)
    {
        if (stream.DefinedIn != Segment)
        {
            (stream.DefinedIn, stream.DefinedAs) = (Segment, ++definitions);
            defined.Add(stream);
            stream.Utf8.CopyTo(PayloadSpan(stream.Utf8.Length));
            Seal(RecordKind.Define, stream, 0, stream.Utf8.Length);
        }

        return PayloadSpan(payloadBytes);
    }

    private Span<byte> PayloadSpan(int payloadBytes)
    {
        Grow(RecordsEnd + RecordFrame.HeaderBytes + payloadBytes);
        return buffer.AsSpan(RecordsEnd + RecordFrame.HeaderBytes, payloadBytes);
    }

    private void Add(RecordKind kind, LogStream stream, long sequence, int payloadBytes, long highest = 0)
    {
        var place = new EventLocation((uint)(Offset + RecordsEnd), RecordFrame.HeaderBytes + payloadBytes);
        Seal(kind, stream, sequence, payloadBytes);
        records.Add(new LocatedRecord(kind, stream, sequence, place, highest));
    }

    private void Seal(RecordKind kind, LogStream stream, long sequence, int payloadBytes)
    {
        var length = RecordFrame.HeaderBytes + payloadBytes;
        RecordFrame.Seal(
            buffer.AsSpan(RecordsEnd, length), kind, stream.DefinedAs, sequence, Segment, Offset + RecordsEnd);
        RecordsEnd += length;
    }

    private void Grow(int bytes)
    {
        if (bytes > buffer.Length)
        {
            Array.Resize(ref buffer, Math.Max(bytes, buffer.Length * 2));
        }
    }
}
