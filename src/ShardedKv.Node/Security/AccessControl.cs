using ShardedKv.Core.Requests;
using ShardedKv.Http.Problems;
using ShardedKv.Http.Routes;
using ShardedKv.Node.Http;
using ShardedKv.Node.Http.Targets;
using ShardedKv.Node.Security.Audit;
using ShardedKv.Node.Security.Authorization;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security;

/// <summary>Admits or refuses HTTP requests by who sends them. A subclass says where identities come from.</summary>
internal abstract class AccessControl(IKvStore store, AuditLog audit) : IDisposable
{
    private readonly RateLimits _rates = new();

    /// <summary>Renewals and releases are counted apart, so that a user's other work cannot cost it its locks.
    /// </summary>
    private readonly RateLimits _renewalRates = new();

    public AuditLog Audit => audit;

    public Owners Owners { get; } = new(store);

    public OpenRequests Open { get; } = new();

    /// <summary>What the caller may do by now.</summary>
    public abstract Caller Refresh(Caller caller);

    /// <param name="handle">Answers a request that is admitted. It reaches keys only through
    /// <see cref="Exchange.Store"/>.</param>
    public async Task ServeAsync(Exchange exchange, RequestTarget target, Func<Exchange, RequestTarget, Task> handle)
    {
        var isAnswered = false;
        try
        {
            var caller = exchange.Caller = await IdentifyAsync(exchange, target).ConfigureAwait(false);
            if (RefusalOf(caller, exchange, target) is { } refusal)
            {
                await RefuseAsync(exchange, target.Route, refusal).ConfigureAwait(false);
            }
            else
            {
                exchange.Store = new AuthorizedStore(store, this, caller)
                {
                    IsUncounted = target.Resource == Resource.Lock,
                };
                using var open = target.Route.Rule is RouteRule.Export or RouteRule.Operate
                    ? AbortOnceRefused(exchange, target.Route)
                    : null;
                await handle(exchange, target).ConfigureAwait(false);
            }

            isAnswered = true;
        }
        catch (RefusalException refused)
        {
            await RefuseAsync(exchange, target.Route, refused.Problem).ConfigureAwait(false);
            isAnswered = true;
        }
        finally
        {
            // A request for a lock that was refused or malformed has not reached the store, which counts the others.
            if (target.Resource == Resource.Lock && exchange.Store is not AuthorizedStore { IsUncounted: false })
            {
                Count(exchange.Caller, _rates);
            }

            audit.Record(exchange, target, isAnswered);
        }
    }

    /// <summary>Applies the rate limit to a request for a lock, whose kind is known only once its body is read.
    /// </summary>
    /// <param name="isRenewal">Whether it renews or releases a lock that the caller may use.</param>
    /// <exception cref="RefusalException">The caller is over its limit.</exception>
    public void CountForLock(Caller caller, bool isRenewal)
    {
        if (Count(caller, isRenewal ? _renewalRates : _rates) is { } limited)
        {
            throw new RefusalException(limited);
        }
    }

    public virtual void Dispose()
    {
        Open.Dispose();
        _rates.Dispose();
        _renewalRates.Dispose();
        audit.Dispose();
    }

    /// <exception cref="RefusalException">The caller cannot be identified now.</exception>
    protected abstract ValueTask<Caller> IdentifyAsync(Exchange exchange, RequestTarget target);

    protected virtual Task RefuseAsync(Exchange exchange, HttpRoute route, Problem problem) =>
        exchange.ProblemAsync(problem).AsTask();

    /// <summary>An export, or a cluster change whose body arrives slowly, can last for long, and neither passes the
    /// <see cref="AuthorizedStore"/>.</summary>
    private IDisposable AbortOnceRefused(Exchange exchange, HttpRoute route) =>
        Open.Add(() => RouteRules.Refusal(Refresh(exchange.Caller), route) is null, exchange.Abort);

    /// <returns>The refusal, if the caller is over its rate limit.</returns>
    private static Problem? Count(Caller caller, RateLimits rates) =>
        caller is { RateLimit: { } limit, Scope: { } user } && !rates.TryTake(user, limit)
            ? new Problem(
                ProblemTypes.RateLimited,
                $"The user '{caller.Credential!.User}' may send {limit} requests per second to each node.")
            { RetryAfter = TimeSpan.FromSeconds(1) }
            : null;

    private Problem? RefusalOf(Caller caller, Exchange exchange, in RequestTarget target)
    {
        if (target.Resource != Resource.Lock && Count(caller, _rates) is { } limited)
        {
            return limited;
        }

        var refusal = RouteRules.Refusal(caller, target.Route)
            ?? RouteRules.KeyRefusal(caller, exchange.Method, target);
        return refusal is null ? null : ReplyProblems.Of(refusal);
    }
}
