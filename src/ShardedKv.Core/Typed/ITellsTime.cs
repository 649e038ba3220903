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

/// <summary>A store that knows the time of day better than this process's clock does.</summary>
internal interface ITellsTime
{
    /// <summary>The time of any store. One that cannot tell it gets that of this process.</summary>
    static Task<TimeBounds?> OfAsync(Requests.IKvStore store) => KvStore.Of(store).Whole is ITellsTime clock
        ? clock.GetTimeAsync()
        : Task.FromResult<TimeBounds?>(TimeBounds.Of(TimeProvider.System));

    /// <returns>Null if too few nodes have answered so far.</returns>
    Task<TimeBounds?> GetTimeAsync();
}
