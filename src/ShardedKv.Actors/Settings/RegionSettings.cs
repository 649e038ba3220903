using ShardedKv.Actors.Memory;
using ShardedKv.Actors.Regions;
using ShardedKv.Engine.Routing;

namespace ShardedKv.Actors.Settings;

/// <param name="Deadline">Of requests that bring none.</param>
/// <param name="TickInterval">How often the router looks at deadlines and pauses.</param>
internal sealed record RegionSettings(RouterOptions Router, TimeSpan Deadline, TimeSpan TickInterval)
{
    /// <summary>The region does up to a quarter of a node's work.</summary>
    private const int ProcessorsPerPartition = 4;

    private const int PartitionsMax = 64;

    /// <summary>Null: where Akka.Cluster runs.</summary>
    public bool? RefuseWhenQuarantined { get; init; }

    /// <summary>See <see cref="RegionPartitions"/>.</summary>
    public int Partitions { get; init; } = 1;

    /// <summary>The node's.</summary>
    public NodeMemory Memory { get; init; } = NodeMemory.Default();

    /// <exception cref="SettingsException">A value is missing or out of range.</exception>
    public static RegionSettings Read(SettingsReader read) => new(
        new RouterOptions
        {
            RequestsMax = read.Int("region.requests-max", 1, 10_000_000),
            SessionSpanMax = read.Int("region.session-span-max", 1, 4_096),
            AttemptTimeout = read.DurationOrAuto("region.attempt-timeout") ?? new RouterOptions().AttemptTimeout,
            FitsAttemptTimeout = read.DurationOrAuto("region.attempt-timeout") is null,
            ParallelCommits = read.OneOf<bool?>("region.parallel-commits", "auto, on or off", text =>
                text == "auto" ? null : read.Switch("region.parallel-commits")),
            RetryPause = read.Duration("region.retry-pause"),
            RetryPauseMax = read.Duration("region.retry-pause-max"),
        },
        read.Duration("request.deadline"),
        read.Duration("region.tick"))
    {
        Partitions = read.OneOf("region.partitions", $"auto or 1 to {PartitionsMax}", text => text == "auto"
            ? Math.Clamp(Environment.ProcessorCount / ProcessorsPerPartition, 1, PartitionsMax)
            : read.Int("region.partitions", 1, PartitionsMax)),
        RefuseWhenQuarantined = read.Text("region.refuse-when-quarantined") == "auto" ? null : read.Switch("region.refuse-when-quarantined"),
    };
}
