namespace ShardedKv.Node.Admission;

/// <summary>Measures how long a request has kept the node waiting for its client, in milliseconds.</summary>
/// <remarks>The request writes it, and other threads read it. A reading that is a moment old does no harm.</remarks>
internal sealed class ClientPace
{
    /// <summary>A client that sends or receives at this rate is not slow.</summary>
    public const long BytesPerSecond = 64 * 1024;

    private const long NotWaiting = -1;

    private long _lag;
    private long _waitingSince = NotWaiting;

    public bool IsWaiting => Volatile.Read(ref _waitingSince) != NotWaiting;

    public void Reset() => (_lag, _waitingSince) = (0, NotWaiting);

    public void BeginWait(long now) => Volatile.Write(ref _waitingSince, now);

    public void EndWait(long now)
    {
        _lag += SilentFor(now);
        Volatile.Write(ref _waitingSince, NotWaiting);
    }

    /// <summary>Bytes make up for earlier waits. They are no credit for later ones.</summary>
    public void Moved(long bytes) => _lag = Math.Max(0, _lag - (bytes * 1_000 / BytesPerSecond));

    /// <summary>How long the present wait has lasted; 0 while the node is not waiting.</summary>
    public long SilentFor(long now) =>
        Volatile.Read(ref _waitingSince) is var since and not NotWaiting ? Math.Max(0, now - since) : 0;

    /// <summary>How far the client is behind <see cref="BytesPerSecond"/>; 0 while the node is not waiting.</summary>
    public long LagAt(long now) => IsWaiting ? _lag + SilentFor(now) : 0;
}
