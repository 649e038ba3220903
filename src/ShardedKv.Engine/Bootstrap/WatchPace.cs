namespace ShardedKv.Engine.Bootstrap;

/// <summary>Decides when a node that misses no peer asks discovery all the same, to notice a second cluster.</summary>
internal sealed class WatchPace
{
    /// <summary>Five minutes, in which a mistake in a deployment is most likely to be corrected.</summary>
    private const int EarlyTicks = 600;

    /// <summary>A minute. Akka.Remote logs a warning each time that a listed address does not answer.</summary>
    private const int LatePauseTicks = 120;

    private long _ticks;

    /// <summary>Call once per <see cref="SearchPace.Tick"/>.</summary>
    public bool IsDue() => ++_ticks % (_ticks <= EarlyTicks ? SearchPace.PauseTicksMax : LatePauseTicks) == 0;
}
