namespace ShardedKv.Storage.Logs;

/// <summary>Reports what <see cref="LogRepair"/> found.</summary>
/// <param name="Segments">The number of segments that were read.</param>
/// <param name="CutBytes">The size of an incomplete last write, which was never acknowledged.</param>
/// <param name="WasMarked">Whether the log was marked after a failed sync. A repair removes the marker, and a check
/// leaves it.</param>
internal sealed record LogRepairReport(int Segments, long CutBytes, bool WasMarked);
