namespace ShardedKv.Storage.Logs.Format;

/// <param name="Stream">The number that a <see cref="RecordKind.Define"/> record of the same segment gives.</param>
/// <param name="Length">Header included.</param>
internal readonly record struct Record(RecordKind Kind, int Stream, long Sequence, int Length);
