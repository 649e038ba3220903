namespace ShardedKv.Storage;

/// <summary>Events of one persistence id that are stored all or none, with rising sequence numbers. Gaps are allowed.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogWrite(string PersistenceId, IReadOnlyList<LogEvent> Events);
