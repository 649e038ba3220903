namespace ShardedKv.Raft;

/// <summary>A confirmed read: linearizable from a state that has applied Index or more.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReadState(ReadToken Token, LogIndex Index);
