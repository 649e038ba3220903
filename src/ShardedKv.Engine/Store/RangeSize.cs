namespace ShardedKv.Core.Store;

/// <param name="Bytes">Of keys and values.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct RangeSize(long Rows, long Bytes);
