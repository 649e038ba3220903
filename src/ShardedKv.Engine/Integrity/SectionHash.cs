namespace ShardedKv.Core.Integrity;

[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SectionHash(StateSection Section, ulong Hash);
