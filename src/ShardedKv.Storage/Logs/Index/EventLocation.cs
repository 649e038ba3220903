namespace ShardedKv.Storage.Logs.Index;

/// <summary>The offset of an event's record in its segment, and the record's length including its header.</summary>
internal readonly record struct EventLocation(uint Offset, int Length);

/// <summary>An event's sequence number, together with the segment and location of its record.</summary>
internal readonly record struct EventAt(long Sequence, long Segment, EventLocation Location);
