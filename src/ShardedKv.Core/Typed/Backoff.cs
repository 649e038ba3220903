namespace ShardedKv;

/// <summary>The growing pauses between the attempts of one call, which end with its timeout.</summary>
internal struct Backoff(TimeSpan timeout)
{
    public static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(250);

    /// <summary>With less time than this, a write would be sent and its answer would come too late.</summary>
    private static readonly TimeSpan AttemptMin = TimeSpan.FromMilliseconds(50);

    private readonly long _began = TimeProvider.System.GetTimestamp();
    private TimeSpan _pause = TimeSpan.FromMilliseconds(4);

    /// <summary>The time for the next attempt.</summary>
    public readonly TimeSpan Left => Longer(timeout - TimeProvider.System.GetElapsedTime(_began), AttemptMin);

    /// <summary>The pauses are random, so that callers that have collided do not collide again.</summary>
    /// <returns>Null if there is no time for another attempt.</returns>
    public TimeSpan? NextPause(TimeSpan atLeast = default)
    {
        var pause = atLeast + (_pause * Random.Shared.NextDouble());
        _pause = _pause * 2 < PauseMax ? _pause * 2 : PauseMax;
        return Left - pause > AttemptMin ? pause : null;
    }

    private static TimeSpan Longer(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
