using ShardedKv.Raft;

namespace ShardedKv.Engine.Network;

/// <summary>Decides when to warn that the nodes are too far apart for a fixed timeout, such as a lease.</summary>
/// <param name="roundTripMax">The longest round trip at which that timeout works.</param>
internal sealed class DistanceWarning(TimeSpan roundTripMax)
{
    /// <summary>How long the round trips must stay too long before the warning. A node that starts on a busy machine
    /// measures long round trips at first, but for less time than this.</summary>
    public const long LastingMilliseconds = 30_000;

    private MonotonicTime? _since;
    private bool _hasWarned;

    /// <summary>Returns true once for each period in which the round trips are too long.</summary>
    public bool IsDue(LinkMap links, MonotonicTime now)
    {
        if (links.LongestRoundTrip <= roundTripMax || links.LongestRoundTrip == TimeSpan.Zero)
        {
            (_since, _hasWarned) = (null, false);
            return false;
        }

        _since ??= now;
        var isDue = !_hasWarned && now.Milliseconds - _since.Value.Milliseconds >= LastingMilliseconds;
        _hasWarned |= isDue;
        return isDue;
    }
}
