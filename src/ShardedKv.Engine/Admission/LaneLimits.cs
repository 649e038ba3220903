namespace ShardedKv.Engine.Admission;

/// <summary>Holds the bounds of each <see cref="AdmissionLane"/>. The simulator makes them small.</summary>
internal sealed record LaneLimits
{
    public const long DefaultBytesMax = 6L << 20;

    /// <summary>The most requests in a lane. It is enough to fill the log entries of a group whose disk takes tens of
    /// milliseconds for each.</summary>
    public int RequestsMax { get; init; } = 1_024;

    /// <summary>The lowest limit on writes that load their key's value. An append of one byte can rewrite a megabyte,
    /// so even this many keep a group busy for a moment.</summary>
    public int RewritesMin { get; init; } = 16;

    /// <summary>The lowest byte limit of a lane. It fits two of the largest values with their keys, so that one is sent
    /// while the other is written.</summary>
    public long BytesMin { get; init; } = (2L << 20) + (16 << 10);

    public long BytesMax { get; init; } = DefaultBytesMax;

    /// <summary>The byte limit for the replies that scans and reads of many keys collect from the shards.</summary>
    public long CollectedBytesMax { get; init; } = DefaultBytesMax;

    /// <summary>The memory of urgent requests, which pass all other limits. It is enough for some 40,000 renewals of
    /// locks at once, and only other urgent requests can use it up.</summary>
    public long UrgentBytesMax { get; init; } = 32L << 20;
}
