namespace ShardedKv.Raft;

/// <summary>Where a log starts: after <paramref name="Position"/>, which is committed and in the store.</summary>
/// <param name="Membership">In force there.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogStart(LogPosition Position, Membership Membership);
