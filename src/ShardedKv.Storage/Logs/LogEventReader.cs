namespace ShardedKv.Storage;

/// <summary>Receives one event during a replay. The bytes are valid only during the call.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public delegate void LogEventReader(long sequenceNumber, ReadOnlySpan<byte> bytes);
