namespace ShardedKv.Core.Routing;

/// <summary>Identifies one request of one region within the lifetime of the process. Replies carry it, and retries
/// reuse it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Correlation(long Value)
{
    public override string ToString() => $"q{Value}";
}
