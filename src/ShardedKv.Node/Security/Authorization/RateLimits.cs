using System.Threading.RateLimiting;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>A token bucket for each user, which holds one second's worth. Those of idle users are dropped.</summary>
internal sealed class RateLimits : IDisposable
{
    // The limiter runs a timer, which a node without limits does not need.
    private readonly Lazy<PartitionedRateLimiter<Bucket>> _limiter = new(() =>
        PartitionedRateLimiter.Create<Bucket, Bucket>(bucket => RateLimitPartition.GetTokenBucketLimiter(bucket, Of)));

    public bool TryTake(UserScope user, int perSecond)
    {
        using var lease = _limiter.Value.AttemptAcquire(new Bucket(user, perSecond));
        return lease.IsAcquired;
    }

    public void Dispose()
    {
        if (_limiter.IsValueCreated)
        {
            _limiter.Value.Dispose();
        }
    }

    private static TokenBucketRateLimiterOptions Of(Bucket bucket) => new()
    {
        TokenLimit = bucket.PerSecond,
        TokensPerPeriod = bucket.PerSecond,
        ReplenishmentPeriod = TimeSpan.FromSeconds(1),
        AutoReplenishment = false,
    };

    private readonly record struct Bucket(UserScope User, int PerSecond);
}
