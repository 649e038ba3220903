namespace ShardedKv.Storage.Logs;

/// <summary>
/// A list of events of one persistence id that is stored atomically. Their sequence numbers must increase, but may have
/// gaps.
/// </summary>
internal sealed record LogWrite(string PersistenceId, IReadOnlyList<LogEvent> Events);
