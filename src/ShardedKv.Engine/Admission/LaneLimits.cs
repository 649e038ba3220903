namespace ShardedKv.Engine.Admission;

/// <summary>The bounds of each <see cref="AdmissionLane"/>. The simulator makes them small.</summary>
internal sealed record LaneLimits
{
    public const long UsualBytesMax = 6L << 20;

    /// <summary>Enough to fill the log entries of a group whose disk takes tens of milliseconds for each.</summary>
    public int RequestsMax { get; init; } = 1_024;

    /// <summary>An append of one byte can rewrite a megabyte. So many of them keep a group busy for a moment.</summary>
    public int RewritesMin { get; init; } = 16;

    /// <summary>Room for two of the largest values with their keys, so that one is sent while the other is written.
    /// </summary>
    public long BytesMin { get; init; } = (2L << 20) + (16 << 10);

    public long BytesMax { get; init; } = UsualBytesMax;

    /// <summary>For the replies that scans and reads of many keys collect from the shards.</summary>
    public long GatheredBytesMax { get; init; } = UsualBytesMax;
}
