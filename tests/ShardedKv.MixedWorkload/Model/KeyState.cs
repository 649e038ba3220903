namespace ShardedKv.MixedWorkload.Model;

/// <summary>One key in the reference model. The default is a key that was never written.</summary>
/// <param name="Value">Null: the key is absent.</param>
/// <param name="Changes">How many changes the key has had.</param>
/// <param name="ExpiresFrom">The key may vanish from this time on, and not before. Null: it stays.</param>
/// <param name="Fence">The highest fencing token that a request for this key has carried.</param>
internal readonly record struct KeyState(string? Value, long Revision, int Changes, TimeSpan? ExpiresFrom, long Fence);
