namespace ShardedKv.Raft.Snapshots;

/// <summary>
/// Holds the one snapshot that a leader offers to its followers, and limits how often the leader asks its caller for a
/// new one.
/// </summary>
internal sealed class SnapshotOffer(int retryTicks)
{
    private long? _askedTick;

    public SnapshotReference? Current { get; private set; }

    public void Made(SnapshotReference snapshot)
    {
        Current = snapshot;
        _askedTick = null;
    }

    /// <summary>Returns the current snapshot if the log still has all entries after it, and null otherwise.</summary>
    public SnapshotReference? Usable(LogIndex logStart) =>
        Current is { } current && current.Position.Index >= logStart ? current : null;

    /// <summary>Call when a follower failed to install the snapshot, or when no follower needs it.</summary>
    public void Drop() => Current = null;

    /// <summary>
    /// Whether the leader may ask its caller for a snapshot now. It asks again after a timeout, in case the caller
    /// failed to create one.
    /// </summary>
    public bool IsRequestDue(long tick) => _askedTick is not { } asked || tick - asked >= retryTicks;

    public void Asked(long tick) => _askedTick = tick;

    /// <summary>Allows the next request now. A sleeping leader counts no ticks, so its wait would never end.</summary>
    public void AllowAsking() => _askedTick = null;
}
