namespace ShardedKv.Engine.Controller;

/// <summary>Holds a group leader's report on a shard that it is copying.</summary>
/// <param name="Bytes">The bytes that this leader has fetched since it was elected.</param>
/// <param name="Progress">A progress marker, which changes whenever the copy gets further than it has been
/// before.</param>
internal readonly record struct CopyFacts(PreCopy Copy, long Bytes, long Progress);
