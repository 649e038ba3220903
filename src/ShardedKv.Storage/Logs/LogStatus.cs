namespace ShardedKv.Storage.Logs;

/// <summary>Reports the size and activity of a <see cref="SegmentedLog"/>.</summary>
/// <param name="Segments">The number of segment files, including the one being written.</param>
/// <param name="TotalBytes">The size of all segment files, including preallocated space.</param>
/// <param name="LiveBytes">The size of the events that are not deleted, and of each persistence id's latest deletion
/// record.</param>
/// <param name="Batches">The number of batches written since the log was opened. Each took one sync.</param>
/// <param name="SyncTime">The total time spent syncing those batches.</param>
/// <param name="QueuedCalls">The number of calls that wait for the writer thread.</param>
/// <param name="Failure">The failure that stopped the log, or null while it works.</param>
internal sealed record LogStatus(
    int Segments, long TotalBytes, long LiveBytes, long Batches, TimeSpan SyncTime, int QueuedCalls,
    LogException? Failure);
