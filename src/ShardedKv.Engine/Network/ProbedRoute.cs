namespace ShardedKv.Engine.Network;

/// <summary>Tracks the probes and echoes on one route to a peer, to measure its round trip and detect its failure. All
/// times are monotonic milliseconds.</summary>
internal sealed class ProbedRoute(Route route)
{
    /// <summary>How much longer than a round trip an echo may take on an idle route. The timeout is short, because a
    /// member's failover lease has to outlast the switch to a relay.</summary>
    public const long EchoTimeout = 400;

    /// <summary>The echo timeout while other traffic arrives, when the echo may only be queued. It is not used if a
    /// lease depends on the link, because traffic also arrives on a link that is broken in the other
    /// direction.</summary>
    private const long BusyEchoTimeout = 1_500;

    /// <summary>The round trip is the minimum of this window and the one before it.</summary>
    private const long Window = 30_000;

    private long? _waitingSince;
    private long? _progressedAt;
    private bool _isOverdue;
    private long _windowStart;
    private long? _least;
    private long? _leastBefore;

    public Route Route => route;

    /// <summary>When the last probe was sent. Null before the first probe.</summary>
    public long? ProbedAt { get; private set; }

    /// <summary>The time since which every echo has arrived in time. Null before the first echo, and from an overdue
    /// echo or <see cref="ResetHealth"/> until the next echo.</summary>
    public long? HealthySince { get; private set; }

    /// <summary>The shortest recent round trip, because queues and busy processors only ever add time. Null before the
    /// first echo.</summary>
    public long? RoundTrip => _leastBefore < _least ? _leastBefore : _least;

    /// <summary>The echo timeout while a lease depends on the link. Between distant nodes, the search for another route
    /// takes round trips that the lease cannot spare, so it begins that much sooner. This route may still answer
    /// meanwhile.</summary>
    private long UrgentEchoTimeout => Math.Max(EchoTimeout / 10, EchoTimeout - (3 * (RoundTrip ?? 0)));

    public void Probed(long now) => (ProbedAt, _waitingSince) = (now, _waitingSince ?? now);

    /// <summary>Records the echo of the probe that was sent at <paramref name="stamp"/>.</summary>
    public void Echoed(long stamp, long now)
    {
        _waitingSince = stamp < ProbedAt ? ProbedAt : null;
        _isOverdue = false;
        HealthySince ??= now;
        if (_least is null || now - _windowStart >= Window)
        {
            (_leastBefore, _least, _windowStart) = (_least, null, now);
        }

        _least = Math.Min(_least ?? long.MaxValue, Math.Max(0, now - stamp));
    }

    /// <summary>Restarts the echo timeout, because a probe or its echo may be queued behind bytes that are still
    /// moving.</summary>
    public void Progressed(long now) =>
        (_progressedAt, _waitingSince, _isOverdue) = (now, _waitingSince is null ? null : now, false);

    /// <summary>Discards the evidence of earlier echoes, so that the route has to prove itself again.</summary>
    public void ResetHealth() => HealthySince = null;

    public long WaitedFor(long now) => now - (_waitingSince ?? now);

    /// <summary>Checks the echo timeout.</summary>
    /// <param name="heardAt">When anything last arrived on this route.</param>
    /// <param name="isUrgent">Whether a lease depends on this route.</param>
    /// <returns>Whether an echo is overdue. It stays so until <see cref="Echoed"/> or <see cref="Progressed"/> is
    /// called.</returns>
    public bool Check(long now, long heardAt, bool isUrgent)
    {
        var isBusy = now - heardAt < EchoTimeout || now - _progressedAt < BusyEchoTimeout;
        var usual = isBusy ? BusyEchoTimeout : EchoTimeout;
        _isOverdue |= WaitedFor(now) - (RoundTrip ?? 0) >= (isUrgent ? UrgentEchoTimeout : usual);
        HealthySince = _isOverdue ? null : HealthySince;
        return _isOverdue;
    }
}
