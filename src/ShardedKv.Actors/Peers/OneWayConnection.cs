namespace ShardedKv.Actors.Peers;

/// <summary>
/// Detects an Akka.Remote connection that works in only one direction: the peer's hellos arrive, but each of them shows
/// that the peer receives nothing from this node.
/// </summary>
/// <remarks>
/// Akka.Remote keeps such a connection for as long as both processes live. It arises when two actor systems connect to
/// each other at the same moment, for example after a restart. One of them may then write to a connection that the
/// other has abandoned and no longer reads, while the transports keep exchanging heartbeats.
/// </remarks>
internal sealed class OneWayConnection(TimeSpan patience)
{
    private long? _since;

    /// <summary>Call for each hello that arrives through Akka.Remote.</summary>
    /// <param name="isHeard">Whether the hello shows that the peer has heard from this end of the link.</param>
    /// <param name="now">The time in monotonic milliseconds.</param>
    /// <returns>True if the connection has been one-way for too long. The timeout then starts again.</returns>
    public bool Detect(bool isHeard, long now)
    {
        if (isHeard || now - (_since ??= now) < patience.TotalMilliseconds)
        {
            _since = isHeard ? null : _since;
            return false;
        }

        _since = null;
        return true;
    }
}
