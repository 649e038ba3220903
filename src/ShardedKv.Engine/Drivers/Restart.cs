namespace ShardedKv.Engine.Drivers;

/// <summary>Says how a stopped replica is brought back. A replica is never restarted in place: a new instance recovers
/// from disk.</summary>
internal abstract record Restart
{
    public static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(30);

    /// <summary>The longest pause if a database server stores the Raft log.</summary>
    public static readonly TimeSpan ServerPauseMax = TimeSpan.FromSeconds(5);

    // A shortage can end at any moment, and an attempt during the shortage fails early and cheaply.
    internal static readonly TimeSpan ShortagePauseMax = TimeSpan.FromSeconds(4);

    private Restart()
    {
    }

    /// <summary>Chooses how to restart a replica that has stopped for the given reason.</summary>
    /// <param name="tries">The number of restarts since the replica last took part in its group.</param>
    /// <param name="isAlone">Whether the group has no other member.</param>
    /// <param name="hasServer">Whether a database server stores the Raft log.</param>
    public static Restart After(StopCause end, int tries, bool isAlone = false, bool hasServer = false) => end switch
    {
        // Retry soon: a server outage affects all groups at once, can end at any moment, and an attempt only costs a
        // connection.
        StopCause.JournalRefused when hasServer => new Later(PauseOf(tries, ServerPauseMax)),

        StopCause.ResourceShortage => new Later(PauseOf(tries, ShortagePauseMax)),

        // The disk is full or had a transient error. A retry is safe, because the replica recovers from disk before it
        // takes part in its group.
        StopCause.JournalRefused or StopCause.StoreRefused => new Later(PauseOf(tries, PauseMax)),

        // Do not discard the only copy of the data, since there is no other store to fetch.
        StopCause.StateDiffers or StopCause.StoreBehind or StopCause.StoreDamaged when isAlone =>
            new Repair(
                "no other replica has the data. Check the disk. Then put back intact copies of the store's files and "
                + "restart the node, or restore a backup into a new cluster with `skv restore`"),
        StopCause.StateDiffers or StopCause.StoreBehind or StopCause.StoreDamaged => new FetchStore(),

        // After a downgrade, all members find their stores unknown at once. If they all discarded them, none would be
        // left to fetch from.
        StopCause.StoreUnknown => new Repair(
            "run the version that wrote the store; if this version wrote it, stop the node and run `skv repair`"),
        StopCause.JournalNotSynced => new Repair(
            "stop the node, check its disk, and run `skv repair`, which rewrites the data that is still readable"),
        StopCause.JournalDamaged => new Repair(
            "stop the node, check its disk, and run `skv repair`, which reports what was lost"),
        StopCause.Broken =>
            new Repair("report this as a bug and include this node's log; restart the node to try again"),
        _ => throw new ArgumentOutOfRangeException(nameof(end), end, "unknown reason for a replica to stop"),
    };

    private static TimeSpan PauseOf(int tries, TimeSpan max) =>
        TimeSpan.FromTicks(Math.Min(max.Ticks, PauseMin.Ticks << Math.Min(tries, 10)));

    /// <summary>The replica restarts automatically after a pause.</summary>
    public sealed record Later(TimeSpan Pause) : Restart;

    /// <summary>The replica restarts automatically once it has fetched a new store from its group.</summary>
    public sealed record FetchStore : Restart;

    /// <summary>The replica stays down until an operator has applied the remedy.</summary>
    public sealed record Repair(string Remedy) : Restart;
}
