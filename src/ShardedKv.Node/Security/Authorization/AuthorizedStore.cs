using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>The store as one caller may use it. Every request that an HTTP endpoint makes passes here, and is allowed
/// or refused by its footprint.</summary>
/// <remarks>The check stands in front of the region actor, and not in it: it sometimes has to read an owner first, and
/// that actor is the one thread that all requests of a node share.</remarks>
internal sealed class AuthorizedStore(IKvStore store, AccessControl access, Caller caller) : IKvStore
{
    /// <summary>Whether the HTTP request has yet to be counted against its caller's rate limit.</summary>
    public bool IsUncounted { get; set; }

    public Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        // An upload or a watch makes many requests, and the caller's rights can change between them.
        var now = access.Refresh(caller);
        if (IsUncounted)
        {
            IsUncounted = false;
            access.CountForLock(caller, request.Type.Has(RequestTraits.Urgent) && Uncovered(now, request) is null);
        }

        if (request.Turn is { Use: TurnUse.Claim } turn
            && now.Rights.Missing(Touch.OfKey(request.Key, Access.Write)) != KeyRights.None)
        {
            // A user who may only read a key must not hold up its writers.
            request = request.WithTurn(turn with { Use = TurnUse.Wait });
        }

        if (Uncovered(now, request) is not { } touch)
        {
            return SendAsync(request, deadline, cancellation);
        }

        return PartRules.ObjectOf(request, touch) is { } id
            ? AskForPartAsync(now, request, id, deadline, cancellation)
            : Task.FromResult<KvReply>(Refusals.Of(now, touch)!);
    }

    /// <returns>The first part of the request's footprint that the caller has no right to; null if there is none.
    /// </returns>
    private static Touch? Uncovered(Caller caller, KvRequest request)
    {
        if (caller.Rights.OnAllKeys == KeyRights.All)
        {
            return null;
        }

        foreach (var touch in request.Footprint)
        {
            if (caller.Rights.Missing(touch) != KeyRights.None)
            {
                return touch;
            }
        }

        return null;
    }

    private Task<KvReply> SendAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
    {
        request = caller.Scope?.Apply(request) ?? request;
        if (request.Holding is { } token && caller.Scope is { } user && !access.Owners.IsKnownToOwn(user, token))
        {
            return AskFencedAsync(request, token, user, deadline, cancellation);
        }

        return request.Type.Has(RequestTraits.Waits)
            ? WaitAsync(request, deadline, cancellation)
            : store.AskAsync(request, deadline, cancellation);
    }

    private async Task<KvReply> AskForPartAsync(
        Caller now, KvRequest request, Guid id, TimeSpan? deadline, CancellationToken cancellation)
    {
        var (owner, failure) = await access.Owners.OfObjectAsync(id, deadline, cancellation).ConfigureAwait(false);
        if (failure is not null || !PartRules.Allow(now.Rights, request, owner))
        {
            return failure ?? Refusals.OfLargeValue(now, request);
        }

        var reply = await SendAsync(request, deadline, cancellation).ConfigureAwait(false);
        return PartRules.WithoutContent(request, reply);
    }

    /// <summary>Fencing tokens are easy to guess, so the lock's shard is asked whose token this is.</summary>
    private async Task<KvReply> AskFencedAsync(
        KvRequest request, LockToken token, UserScope user, TimeSpan? deadline, CancellationToken cancellation)
    {
        switch (await access.Owners.AskLockAsync(user, token.Lock, deadline, cancellation).ConfigureAwait(false))
        {
            case LockHeld held when held.Token == token:
                return await store.AskAsync(request, deadline, cancellation).ConfigureAwait(false);
            case LockTaken taken when taken.By == token:
                return Refusals.OfLockToken(caller, token);
            case LockHeld or LockTaken or NotFound:
                // The lock has passed on, and nobody knows whose token this was. The request must not be applied now,
                // but it may be the retry of one that was.
                var refuted = request with { Holding = token with { IsRefuted = true } };
                return await store.AskAsync(refuted, deadline, cancellation).ConfigureAwait(false);
            case var failure:
                return failure;
        }
    }

    /// <summary>A watch, or a wait for a lock, ends when the caller loses the right to it.</summary>
    private async Task<KvReply> WaitAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
    {
        Rejected? revoked = null;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var open = access.Open.Add(() => (revoked = Refusal()) is null, ending.Cancel);
        try
        {
            var reply = await store.AskAsync(request, deadline, ending.Token).ConfigureAwait(false);
            if (caller.Scope is { } user)
            {
                access.Owners.Note(user, reply);
            }

            // No change is reported that was made after the right was taken away.
            return request.IsWrite ? reply : Refusal() ?? reply;
        }
        catch (OperationCanceledException) when ((revoked ?? Refusal()) is { } refusal)
        {
            return refusal;
        }

        Rejected? Refusal()
        {
            var now = access.Refresh(caller);
            return Uncovered(now, request) is { } touch ? Refusals.Of(now, touch) : null;
        }
    }
}
