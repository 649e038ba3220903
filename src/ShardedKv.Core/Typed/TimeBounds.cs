namespace ShardedKv.Core.Typed;

/// <summary>The true time of day lies between these two.</summary>
internal readonly record struct TimeBounds(DateTimeOffset Earliest, DateTimeOffset Latest)
{
    /// <summary>The time comes from a test's clock, which can be advanced at any moment.</summary>
    public bool IsSimulated { get; init; }

    public static TimeBounds Of(TimeProvider time)
    {
        var now = time.GetUtcNow();
        return new(now, now) { IsSimulated = time != TimeProvider.System };
    }
}
