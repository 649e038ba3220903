namespace ShardedKv.Storage;

/// <summary>Is given an event that is read back: its sequence number, and its bytes, which are only there during the call.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public delegate void LogEventReader(long sequenceNumber, ReadOnlySpan<byte> bytes);
