using ShardedKv.Raft.Memberships;

namespace ShardedKv.Raft.Snapshots;

/// <summary>
/// Describes the start of a log, which begins after <paramref name="Position"/>. Everything up to that position is
/// committed and in the store.
/// </summary>
/// <param name="Membership">The membership in force at that position.</param>
internal sealed record LogStart(LogPosition Position, Membership Membership);
