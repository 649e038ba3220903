using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>Locks and their fencing tokens. Each token names one period in which one holder has the lock.</summary>
/// <remarks>A holder must always ask for the same time, so that no late renewal can shorten a period.</remarks>
internal sealed class LockRules(WorkloadOptions options, IReadOnlyList<Exchange> history, IReadOnlyList<Step> steps)
{
    private readonly List<Exchange> _requests =
        [.. history.Where(sent => sent.Request is AcquireLock or RenewLock or ReleaseLock or GetLock or BreakLock)];

    private readonly List<Step> _fenced =
        [.. steps.Where(step =>
            step is { Request.Holding: not null, Reply: not (null or RangePartlyDeleted) })];

    public void Check()
    {
        foreach (var exchange in _requests.Where(exchange => exchange.IsDefinite))
        {
            var fits = (exchange.Request, exchange.Reply)
                is (AcquireLock, LockHeld or LockTaken) or (RenewLock, LockHeld or LockLost)
                or (ReleaseLock, LockReleased or LockLost) or (GetLock, LockTaken or NotFound)
                or (BreakLock { AtOnce: true }, LockReleased or LockLost)
                or (BreakLock { AtOnce: false }, LockTaken or LockLost);
            ViolationException.Unless(fits, "A lock request got a reply of the wrong kind.", exchange);
        }

        var periods = _requests.Where(exchange => TokenOf(exchange) is not null).ToLookup(TokenOf);
        foreach (var period in periods)
        {
            CheckPeriod(period.Key!.Value, [.. period]);
        }

        var accepted = _fenced.FindAll(step => !Outcomes.IsLockLost(step.Reply) && !IsRefusedAtTheDoor(step));
        foreach (var step in accepted)
        {
            ViolationException.Unless(
                periods.Contains(step.Request.Holding), "A token that was never issued was accepted.", step.Source);
            if (accepted.Find(earlier => Supersedes(earlier, step)) is { } newer)
            {
                throw new ViolationException(
                    "A shard accepted a token after it had seen a later one.", newer.Source, step.Source);
            }
        }
    }

    private static bool IsRefusedAtTheDoor(Step step) => step.Reply is Rejected { Reason: RejectReason.SeveralShards };

    private static bool Breaks(Exchange exchange, LockToken token) =>
        exchange.Request is BreakLock broken && new LockToken(broken.Key, broken.Number) == token;

    private static LockToken? TokenOf(Exchange exchange) => exchange.Reply switch
    {
        LockHeld held => held.Token,
        LockTaken taken => taken.By,
        _ => null,
    };

    private static (LockHolder? Holder, TimeSpan For) AskerOf(Exchange exchange) => exchange.Request switch
    {
        AcquireLock acquire => (acquire.Holder, acquire.For),
        RenewLock renew => (renew.Holder, renew.For),
        ReleaseLock release => (release.Holder, default),
        _ => default,
    };

    /// <param name="sightings">The exchanges whose replies say that the lock is held under this token.</param>
    private void CheckPeriod(LockToken token, List<Exchange> sightings)
    {
        var grants = sightings.FindAll(exchange => exchange.Reply is LockHeld);
        var holder = grants.Select(grant => AskerOf(grant).Holder).FirstOrDefault();
        if (grants.Find(grant => AskerOf(grant).Holder != holder) is { } second)
        {
            throw new ViolationException("Two holders got the same token.", grants[0], second);
        }

        var breaks = _requests.FindAll(exchange => Breaks(exchange, token));
        foreach (var broken in breaks.Where(exchange => exchange.Reply is LockTaken or LockReleased))
        {
            if (grants.Find(grant => grant.Sent > broken.Answered) is { } renewal)
            {
                throw new ViolationException("A lock was renewed after it was broken.", broken, renewal);
            }
        }

        var begun = sightings.Min(exchange => exchange.Answered);
        var end = _requests.Where(exchange => ProvesEnd(exchange, token, holder, begun))
            .Where(proof => proof.Request is not RenewLock || !breaks.Exists(one => one.Sent <= proof.Answered))
            .Concat(_fenced.Where(step => step.Request.Holding == token && Outcomes.IsLockLost(step.Reply))
                .Select(step => step.Source))
            .MinBy(exchange => exchange.Answered);
        if (end is null)
        {
            return;
        }

        var last = sightings.MaxBy(exchange => exchange.Sent)!;
        ViolationException.Unless(last.Sent <= end.Answered, "A lock is held under a token that had ended.", end, last);

        var isReleased = _requests.Exists(exchange =>
            ((exchange.Request is ReleaseLock release && release.Holder == holder && release.Key == token.Lock)
                || (exchange.Request is BreakLock { AtOnce: true } && Breaks(exchange, token)))
            && exchange.Sent <= end.Answered && (exchange.Reply is OutcomeUnknown || exchange.Answered >= last.Sent));
        var cut = grants.Find(grant => end.Answered < options.EarliestEnd(grant.Sent, AskerOf(grant).For));
        if (cut is not null && !isReleased)
        {
            throw new ViolationException("A holder lost its lock before its time was up.", cut, end);
        }
    }

    /// <param name="begun">The token's period had begun by then.</param>
    private static bool ProvesEnd(Exchange exchange, LockToken token, LockHolder? holder, TimeSpan begun) =>
        exchange.Request.Key == token.Lock && exchange.Reply switch
        {
            LockHeld or LockTaken => TokenOf(exchange)!.Value.Number > token.Number,
            NotFound => exchange.Sent > begun,
            LockLost or LockReleased when exchange.Request is BreakLock =>
                exchange.Sent > begun && Breaks(exchange, token),
            LockLost or LockReleased => exchange.Sent > begun && AskerOf(exchange).Holder == holder,
            _ => false,
        };

    /// <summary>Whether a later holder had used one of the step's shards before the step was sent.</summary>
    private bool Supersedes(Step earlier, Step step) =>
        earlier.End < step.Sent
        && earlier.Request.Holding is { } newer && step.Request.Holding is { } older
        && newer.Lock == older.Lock && newer.Number > older.Number
        && KeysUsed(earlier).Select(options.ShardOf).Intersect(KeysUsed(step).Select(options.ShardOf)).Any();

    private static IEnumerable<Key> KeysUsed(Step step) =>
        Outcomes.Parts(step.Request, step.Reply!).Select(part => part.Operation.Key);
}
