namespace ShardedKv.Engine.Drivers;

/// <summary>How much is left of a disk's reserve, the last <c>disk.free-bytes-min</c> of it. The numbers are sent
/// between nodes.</summary>
internal enum ReserveLevel
{
    /// <summary>At least a quarter of the reserve is free.</summary>
    Ample = 0,

    /// <summary>Less than a quarter of the reserve is free.</summary>
    Low = 1,

    /// <summary>Less than 1/32 of the reserve is free. That remainder is kept for elections and for the stores' own
    /// work.</summary>
    Spent = 2,
}
