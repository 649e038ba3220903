using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Integrity;

/// <summary>The hash of one section of a store.</summary>
internal readonly record struct SectionHash(StateSection Section, ulong Hash);
