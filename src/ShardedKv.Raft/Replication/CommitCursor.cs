namespace ShardedKv.Raft.Replication;

/// <summary>
/// Tracks how far the log is committed, handed out to the caller for applying, and applied. The three indexes never
/// decrease, and each is at most the one before it.
/// </summary>
internal sealed class CommitCursor(LogIndex applied, int handOutMax)
{
    public LogIndex Commit { get; private set; } = applied;

    public LogIndex HandedOut { get; private set; } = applied;

    public LogIndex Applied { get; private set; } = applied;

    public void CommitTo(LogIndex index) => Commit = LogIndex.Max(Commit, index);

    /// <summary>
    /// Returns the last index of the next batch to apply. It never hands out entries that are not yet durable on this
    /// replica, because after a crash the store could then be ahead of the log.
    /// </summary>
    public LogIndex NextHandOut(LogIndex persisted)
    {
        var last = LogIndex.Min(Commit, persisted);
        return LogIndex.Max(HandedOut, LogIndex.Min(last, new LogIndex(HandedOut.Value + handOutMax)));
    }

    /// <summary>Call when a snapshot that ends at <paramref name="index"/> has replaced the store.</summary>
    public void JumpTo(LogIndex index)
    {
        CommitTo(index);
        HandedOut = index;
        Applied = index;
    }

    public void HandOutTo(LogIndex index) => HandedOut = index;

    public void AppliedTo(LogIndex index)
    {
        Invariant.Holds(index <= HandedOut, "only what was handed out is applied");
        Applied = LogIndex.Max(Applied, index);
    }
}
