namespace ShardedKv.Core.Integrity;

/// <summary>The hash of one section of a store.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SectionHash(StateSection Section, ulong Hash);
