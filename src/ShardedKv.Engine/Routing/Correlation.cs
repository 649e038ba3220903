namespace ShardedKv.Engine.Routing;

/// <summary>Identifies one request of one region within the lifetime of the process. Replies carry it, and retries
/// reuse it.</summary>
internal readonly record struct Correlation(long Value)
{
    public override string ToString() => $"q{Value}";
}
