namespace ShardedKv.Engine.Bootstrap;

/// <summary>
/// Decides when a node that has all its peers still asks discovery, in order to detect a second cluster.
/// </summary>
internal sealed class ClusterSearchSchedule
{
    /// <summary>
    /// The length of the first phase with frequent look-ups: five minutes, in which a mistake in a deployment is most
    /// likely to be corrected.
    /// </summary>
    private const int EarlyTicks = 600;

    /// <summary>
    /// The pause after the first phase: one minute. It is long because Akka.Remote logs a warning each time that a
    /// listed address does not answer.
    /// </summary>
    private const int LatePauseTicks = 120;

    private long _ticks;

    /// <summary>Call once per <see cref="PeerSearchBackoff.Tick"/>.</summary>
    public bool IsDue() => ++_ticks % (_ticks <= EarlyTicks ? PeerSearchBackoff.PauseTicksMax : LatePauseTicks) == 0;
}
