namespace ShardedKv.Engine.Drivers;

/// <summary>Describes the state of the disk that a node's replicas write to, as that node reports it.</summary>
/// <param name="HasSpace">False if the disk counts as full for clients' writes. Its reserve still has space for votes
/// and for the small writes that groups make themselves.</param>
/// <param name="WriteTime">The recent latency of a write to the Raft log.</param>
internal readonly record struct DiskReport(bool HasSpace, TimeSpan WriteTime)
{
    /// <summary>A disk counts as slow when its writes take this many times as long as another disk's.</summary>
    public const int SlowTimes = 10;

    /// <summary>The resolution of write latencies. In comparisons, a faster write counts as taking this long.</summary>
    public static readonly TimeSpan WriteTimeMin = TimeSpan.FromMilliseconds(20);

    /// <summary>Whether the node is about to stop. Other nodes should then lead its groups, whatever the state of their
    /// disks. The node still accepts writes.</summary>
    public bool IsStopping { get; init; }

    /// <summary>How far the node is on the way to the last restore point.</summary>
    internal LastPointStep LastPoint { get; init; }

    /// <summary>Whether a copy of a group recently did not fit on the disk. Only the controller is told.</summary>
    internal bool RefusesCopies { get; init; }

    /// <summary>The node's rank as the target of a leadership transfer. A leader prefers the lowest rank. Each node
    /// ranks the others itself, so the value is never sent.</summary>
    internal int SuccessorRank { get; init; }

    /// <summary>How much of the disk's reserve is left. It matters only while <c>HasSpace</c> is false.</summary>
    internal ReserveLevel Reserve { get; init; }

    /// <summary>The report of a healthy disk. It also stands in for a disk whose state is unknown.</summary>
    public static DiskReport Fine { get; } = new(true, TimeSpan.Zero);

    /// <summary>Creates a report with the latency rounded down to a multiple of <see cref="WriteTimeMin"/>, so that the
    /// report of a fast disk does not keep changing.</summary>
    public static DiskReport Of(bool hasSpace, TimeSpan writeTime) =>
        new(hasSpace, (long)(writeTime / WriteTimeMin) * WriteTimeMin);

    /// <summary>Whether this disk is so much worse than <paramref name="other"/> that leadership should move to the
    /// other node. The relation has no cycles, so transfers that only go to better disks come to an end.</summary>
    public bool IsWorseThan(DiskReport other) => IsStopping != other.IsStopping ? IsStopping
        : HasSpace == other.HasSpace
            ? WriteTime >= SlowTimes * (other.WriteTime > WriteTimeMin ? other.WriteTime : WriteTimeMin)
        : !HasSpace;
}
