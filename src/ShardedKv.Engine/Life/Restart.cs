using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace ShardedKv.Core.Life;

/// <summary>What follows a life's end. A replica is never restarted in place: another life begins from the disk.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record Restart
{
    public static readonly TimeSpan PauseMin = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(30);

    /// <summary>Where a server keeps the journal.</summary>
    public static readonly TimeSpan ServerPauseMax = TimeSpan.FromSeconds(5);

    // A shortage can end at any moment, and an attempt that meets it again fails early and cheaply.
    internal static readonly TimeSpan ShortagePauseMax = TimeSpan.FromSeconds(4);

    private Restart()
    {
    }

    /// <param name="tries">Restarts since the replica last took part in its group.</param>
    /// <param name="isAlone">The group has no other member.</param>
    /// <param name="hasServer">A database server keeps the journal.</param>
    public static Restart After(LifeEnd end, int tries, bool isAlone = false, bool hasServer = false) => end switch
    {
        // It is away for all groups at once and back at any moment, and to ask whether it is takes a connection only.
        LifeEnd.JournalRefused when hasServer => new Later(PauseOf(tries, ServerPauseMax)),

        LifeEnd.ResourceShortage => new Later(PauseOf(tries, ShortagePauseMax)),

        // A disk that is full or had one bad moment. Each life reads back what is there before it takes part.
        LifeEnd.JournalRefused or LifeEnd.StoreRefused => new Later(PauseOf(tries, PauseMax)),

        // Withdrawn, the store would be lost to its own node too.
        LifeEnd.StateDiffers or LifeEnd.StoreBehind or LifeEnd.StoreDamaged when isAlone =>
            new Repair(
                "no other replica has the data. Check the disk. Then put back intact copies of the store's files and "
                + "restart the node, or restore a backup into a new cluster with `skv restore`"),
        LifeEnd.StateDiffers or LifeEnd.StoreBehind or LifeEnd.StoreDamaged => new FetchStore(),

        // An older program finds so the stores of all members at once. Withdrawn, none would be left to fetch from.
        LifeEnd.StoreUnknown => new Repair(
            "run the version that wrote the store; if this version wrote it, stop the node and run `skv repair`"),
        LifeEnd.JournalNotSynced => new Repair(
            "stop the node, check its disk, and run `skv repair`, which rewrites the data that is still readable"),
        LifeEnd.JournalDamaged => new Repair(
            "stop the node, check its disk, and run `skv repair`, which reports what was lost"),
        LifeEnd.Broken => new Repair("report this as a bug and include this node's log; restart the node to try again"),
        _ => throw new ArgumentOutOfRangeException(nameof(end), end, "unknown reason for a replica to stop"),
    };

    [Obsolete("Use the overload with hasServer."), EditorBrowsable(EditorBrowsableState.Never)]
    [OverloadResolutionPriority(-1)]
    public static Restart After(LifeEnd end, int tries, bool isAlone = false) =>
        After(end, tries, isAlone, hasServer: false);

    private static TimeSpan PauseOf(int tries, TimeSpan max) =>
        TimeSpan.FromTicks(Math.Min(max.Ticks, PauseMin.Ticks << Math.Min(tries, 10)));

    /// <summary>The replica begins again by itself, after a pause.</summary>
    public sealed record Later(TimeSpan Pause) : Restart;

    /// <summary>The replica begins again by itself, once another store was fetched from the group.</summary>
    public sealed record FetchStore : Restart;

    /// <summary>The replica stays down until somebody has done this.</summary>
    public sealed record Repair(string Remedy) : Restart;
}
