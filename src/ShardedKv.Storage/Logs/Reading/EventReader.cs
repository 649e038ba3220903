using ShardedKv.Storage.Logs.Format;
using ShardedKv.Storage.Logs.Index;

namespace ShardedKv.Storage.Logs.Reading;

/// <summary>Verifies an event's record after it has been read from disk.</summary>
internal static class EventReader
{
    /// <summary>Checks that the bytes are the intact record of the expected event, and returns its payload.</summary>
    /// <exception cref="LogException">The record is damaged, or is not that event.</exception>
    public static ReadOnlySpan<byte> Check(ReadOnlySpan<byte> bytes, EventAt at, string path)
    {
        var fault = RecordFrame.Read(bytes, at.Segment, at.Location.Offset, out var record);
        if (fault is null
            && (record.Kind is not (RecordKind.Event or RecordKind.Copy) || record.Sequence != at.Sequence))
        {
            fault = $"{record.Kind} {record.Sequence}";
        }

        return fault is null
            ? RecordFrame.Payload(bytes, record)
            : throw LogException.Damaged(path, at.Location.Offset, $"event {at.Sequence}", fault);
    }
}
