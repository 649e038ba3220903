namespace ShardedKv.Core.Keys;

/// <summary>The range of hashes (<see cref="RoutingKey"/>) that belong to a shard.</summary>
/// <param name="First">The inclusive lower bound.</param>
/// <param name="End">The exclusive upper bound, which is at most <see cref="EndMax"/>.</param>
public readonly record struct RoutingRange(long First, long End)
{
    /// <summary>The end of the last range: 2^32.</summary>
    public const long EndMax = 1L << 32;

    public bool Contains(RoutingKey key) => key.Value >= First && key.Value < End;

    public override string ToString() => $"[{First:x8}, {End:x8})";
}
