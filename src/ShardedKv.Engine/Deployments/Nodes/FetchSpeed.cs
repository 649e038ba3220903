namespace ShardedKv.Engine.Deployments;

/// <summary>Measures the mean rate at which a node has fetched snapshots since it started.</summary>
/// <remarks>Fetches that run at the same time share a link and a disk. So their bytes are added up, and divided by the
/// time in which any of them ran. Times are milliseconds of a monotonic clock.</remarks>
internal sealed class FetchSpeed
{
    /// <summary>The time of a smaller fetch is mostly round trips and syncs, so it is not measured.</summary>
    public const long SnapshotBytesMin = 4 << 20;

    /// <summary>A longer silence is a failure of the source or the network, and counts only this long.</summary>
    private const long SilenceMsMax = 2_000;

    private int running;
    private long lastAt;
    private long bytes;
    private long milliseconds;

    /// <summary>In bytes per second. It changes only when a fetch completes, and is null until the first has.</summary>
    public double? PerSecond { get; private set; }

    public void Began(long now) => lastAt = running++ == 0 ? now : lastAt;

    public void Took(long chunkBytes, long now) =>
        (bytes, milliseconds, lastAt) = (bytes + chunkBytes, milliseconds + Math.Min(now - lastAt, SilenceMsMax), now);

    public void Ended(bool isComplete, long now)
    {
        running--;
        if (isComplete)
        {
            Took(0, now);
            PerSecond = bytes * 1000.0 / Math.Max(1, milliseconds);
        }
    }
}
