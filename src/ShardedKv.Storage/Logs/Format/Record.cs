namespace ShardedKv.Storage.Logs.Format;

/// <summary>The decoded header of one record.</summary>
/// <param name="Stream">The number that a <see cref="RecordKind.Define"/> record in the same segment assigned to the
/// persistence id.</param>
/// <param name="Length">The record's length in bytes, including its header.</param>
internal readonly record struct Record(RecordKind Kind, int Stream, long Sequence, int Length);
