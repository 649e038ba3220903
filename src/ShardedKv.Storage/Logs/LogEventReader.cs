namespace ShardedKv.Storage.Logs;

/// <summary>Receives one event during a replay. The bytes are valid only during the call.</summary>
internal delegate void LogEventReader(long sequenceNumber, ReadOnlySpan<byte> bytes);
