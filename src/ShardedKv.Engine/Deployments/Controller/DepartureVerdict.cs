namespace ShardedKv.Engine.Deployments;

/// <summary>Whether a stopping node may close its replicas.</summary>
/// <param name="MustWait">Its replicas are being replaced, and there is time left.</param>
/// <param name="Problem">What the operator must be told if the node stops now. Null if nothing is wrong.</param>
internal sealed record DepartureVerdict(bool MustWait, string? Problem = null);
