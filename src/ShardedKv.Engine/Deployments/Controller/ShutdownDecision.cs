namespace ShardedKv.Engine.Deployments;

/// <summary>The decision whether a stopping node may close its replicas.</summary>
/// <param name="MustWait">True if its replicas are being replaced or a last restore point is being taken, and the
/// timeout has not expired.</param>
/// <param name="Problem">What the operator must be told if the node stops now. Null if nothing is wrong.</param>
internal sealed record ShutdownDecision(bool MustWait, string? Problem = null)
{
    /// <summary>True if a restore point has all acknowledged writes, so that the problem costs no data.</summary>
    public bool HasLastPoint { get; init; }
}
