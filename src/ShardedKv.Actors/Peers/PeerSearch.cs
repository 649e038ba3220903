namespace ShardedKv.Actors.Peers;

/// <summary>When a peer that no way leads to is looked for through Akka.Remote: once nobody has answered for a while where its links should be, and at once where nobody knows of
/// any.</summary>
/// <remarks>Akka.Remote warns each time that it finds nobody. One that has said that it stops is not looked for: when it is back it speaks first.</remarks>
/// <param name="patience">What a node may take until its links answer, when all are started together.</param>
/// <param name="now">Monotonic milliseconds.</param>
internal sealed class PeerSearch(TimeSpan patience, long now)
{
    private long _awaySince = now;
    private bool _isStopping;
    private bool _isFound;

    /// <summary>It has said hello.</summary>
    public void Heard(bool isStopping) => (_isStopping, _isFound) = (isStopping, false);

    /// <summary>Discovery has found it running, so there is no reason to wait.</summary>
    public void Found() => (_isStopping, _isFound) = (false, true);

    public void Lost(long now) => _awaySince = now;

    /// <param name="isDialled">Its links may be where they are looked for.</param>
    public bool IsDue(bool isDialled, long now) =>
        !_isStopping && (_isFound || !isDialled || now - _awaySince >= patience.TotalMilliseconds);
}
