namespace ShardedKv.Engine.Balancing;

/// <summary>Says when the cluster moves leaders and shards to even out load and size.</summary>
/// <param name="Threshold">How far a node may be above the average, as a fraction of the average.</param>
/// <param name="Pause">How long a node must be above the threshold before anything moves.</param>
/// <param name="RequestsMin">The load is not balanced while the cluster has fewer requests per second than
/// this.</param>
/// <param name="BytesMin">Sizes are not balanced until some node is this many bytes above the average.</param>
internal sealed record BalanceSettings(double Threshold, TimeSpan Pause, double RequestsMin, long BytesMin)
{
    /// <summary>A leader or a shard that was moved is not moved again for this long.</summary>
    public TimeSpan Cooldown { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Once moves have begun, they go on until no node is further above the average than this. The gap to
    /// <see cref="Threshold"/> keeps noise from starting them again.</summary>
    public double Goal => Threshold / 2;
}
