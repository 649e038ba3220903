namespace ShardedKv.Engine.Deployments;

/// <summary>Steadies the size of a temporary node's stores, which rises and falls with compactions. A warning that
/// depended on the momentary size would come and go.</summary>
internal sealed class HandOverSize
{
    /// <summary>The peak is dropped once the size has been below <see cref="NearShare"/> of it this long.</summary>
    private const long HoldMs = 600_000;

    private const double NearShare = 0.8;

    private long nearAt;

    /// <summary>The recent peak.</summary>
    public long Bytes { get; private set; }

    /// <param name="now">Milliseconds of a monotonic clock.</param>
    public void Record(long bytes, long now)
    {
        Bytes = now - nearAt >= HoldMs ? bytes : Math.Max(Bytes, bytes);
        nearAt = bytes >= Bytes * NearShare ? now : nearAt;
    }
}
