using ShardedKv.Engine.Life;

namespace ShardedKv.Core.Life;

/// <summary>What a node says of the disk that its replicas write to.</summary>
/// <param name="HasRoom">False: clients are to write elsewhere. Votes, and the little that groups themselves write, still find some.</param>
/// <param name="WriteTime">What a write to the journal took of late.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct DiskReport(bool HasRoom, TimeSpan WriteTime)
{
    /// <summary>A disk is slow when its writes take so many times as long as another's.</summary>
    public const int SlowTimes = 10;

    /// <summary>The finest difference that counts: any quicker write passes for one of this time.</summary>
    public static readonly TimeSpan WriteTimeMin = TimeSpan.FromMilliseconds(20);

    /// <summary>The node is about to stop: its groups are better led elsewhere, whatever the disks are like. It takes writes as before.</summary>
    public bool IsStopping { get; init; }

    /// <summary>A copy of a group has lately not fit. Only the controller is told.</summary>
    internal bool RefusesCopies { get; init; }

    /// <summary>Of the nodes that a leader could hand over to, it takes one with the lowest rank. Each node ranks the
    /// others itself, so this is never sent.</summary>
    internal int SuccessorRank { get; init; }

    /// <summary>Matters only while the disk has no room.</summary>
    internal ReserveLevel Reserve { get; init; }

    /// <summary>Also of a disk that nothing is known of.</summary>
    public static DiskReport Fine { get; } = new(true, TimeSpan.Zero);

    /// <summary>In whole steps of time, so that a quick disk says the same all the time.</summary>
    public static DiskReport Of(bool hasRoom, TimeSpan writeTime) => new(hasRoom, (long)(writeTime / WriteTimeMin) * WriteTimeMin);

    /// <summary>So much worse that a leader is better off there. No disk is worse than itself by any chain of others, so leaderships that go to better disks only come to
    /// rest.</summary>
    public bool IsWorseThan(DiskReport other) => IsStopping != other.IsStopping ? IsStopping
        : HasRoom == other.HasRoom ? WriteTime >= SlowTimes * (other.WriteTime > WriteTimeMin ? other.WriteTime : WriteTimeMin)
        : !HasRoom;
}
