using ShardedKv.Raft;

namespace ShardedKv.Engine.HandOff;

/// <summary>Limits how long the background copy of one shard may pause between its pieces for the sake of clients.
/// </summary>
/// <remarks>A copy that is too slow never catches up with the writes, so the pauses stop after some time.</remarks>
/// <param name="begunAt">When this leader learned of the move.</param>
internal sealed class CopyThrottle(HandOffOptions options, MonotonicTime begunAt)
{
    /// <summary>The fraction of <see cref="HandOffOptions.AnnouncedTimeMax"/> after which a copy no longer
    /// pauses.</summary>
    private const double ThrottledFraction = 0.75;

    private int pauseFactor = options.AnnouncedRest;

    /// <summary>Halves the pauses when the copy restarts. A restart usually means that the source could not keep its
    /// log for as long as the copy took, and at the same speed that would happen again.</summary>
    public void HandleRestart() => pauseFactor /= 2;

    /// <returns>The longest pause, as a multiple of the time that the preceding piece took.</returns>
    public int PauseFactorAt(MonotonicTime now) =>
        now.Milliseconds - begunAt.Milliseconds < options.AnnouncedTimeMax.TotalMilliseconds * ThrottledFraction
            ? pauseFactor
            : 0;
}
