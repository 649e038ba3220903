namespace ShardedKv.Core.Integrity;

public readonly record struct SectionHash(StateSection Section, ulong Hash);
