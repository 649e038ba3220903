namespace ShardedKv.Storage;

/// <param name="Segments">That were read.</param>
/// <param name="CutBytes">Of a write that was cut short, and never acknowledged.</param>
/// <param name="WasMarked">A sync had failed; the mark is gone, unless it was only looked.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogRepairReport(int Segments, long CutBytes, bool WasMarked);
