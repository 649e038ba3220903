namespace ShardedKv.Raft;

/// <summary>
/// A confirmed read. It is linearizable if the caller serves it from a state that has applied at least
/// <paramref name="Index"/>.
/// </summary>
internal sealed record ReadState(ReadToken Token, LogIndex Index);
