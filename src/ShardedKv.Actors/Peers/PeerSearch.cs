namespace ShardedKv.Actors.Peers;

/// <summary>
/// Decides when to search for an unreachable peer through Akka.Remote. The search starts after the peer's link address
/// has been silent for a while, or at once if no such address is known.
/// </summary>
/// <remarks>
/// The delay exists because Akka.Remote logs a warning for each failed attempt. A peer that has announced its shutdown
/// is not searched for, since it sends the first hello when it returns.
/// </remarks>
/// <param name="patience">How long a node may take to answer at its link address when all nodes start together.</param>
/// <param name="now">The time in monotonic milliseconds.</param>
internal sealed class PeerSearch(TimeSpan patience, long now)
{
    private long _awaySince = now;
    private bool _isStopping;
    private bool _isFound;

    /// <summary>Call when the peer has sent a hello.</summary>
    public void Heard(bool isStopping) => (_isStopping, _isFound) = (isStopping, false);

    /// <summary>Call when discovery has found the peer running, so that the search need not wait.</summary>
    public void Found() => (_isStopping, _isFound) = (false, true);

    public void Lost(long now) => _awaySince = now;

    /// <param name="isDialled">Whether a link address is known for the peer, and is being dialed.</param>
    public bool IsDue(bool isDialled, long now) =>
        !_isStopping && (_isFound || !isDialled || now - _awaySince >= patience.TotalMilliseconds);
}
