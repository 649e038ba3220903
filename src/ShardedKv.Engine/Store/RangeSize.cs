namespace ShardedKv.Engine.Store;

/// <summary>The number of rows in a range of keys, and their size.</summary>
/// <param name="Bytes">The total size of the keys and values.</param>
internal readonly record struct RangeSize(long Rows, long Bytes);
