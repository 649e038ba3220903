namespace ShardedKv.Actors.Status;

/// <summary>Requests that were answered in the last five seconds, as the nodes saw it that clients had asked. Those of client applications without data are not in it.</summary>
/// <param name="WritesPerSecond">Of <paramref name="RequestsPerSecond"/>.</param>
/// <param name="MeanMs">Milliseconds from a request's arrival to its answer.</param>
public sealed record LoadRow(double RequestsPerSecond, double WritesPerSecond, double MeanMs)
{
    /// <summary>Half of the requests took at most so long, to within a tenth. Absent for a shard.</summary>
    public double? P50Ms { get; init; }

    /// <summary>99 of 100 did.</summary>
    public double? P99Ms { get; init; }

    /// <summary>
    /// Of <see cref="RequestsPerSecond"/>, those that failed: the store was busy, full or unavailable, or the outcome
    /// is unknown. Absent for a shard.
    /// </summary>
    public double? FailuresPerSecond { get; init; }
}
