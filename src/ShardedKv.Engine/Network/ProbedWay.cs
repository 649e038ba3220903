namespace ShardedKv.Engine.Network;

/// <summary>What the probes on one way have shown. All times are monotonic milliseconds.</summary>
internal sealed class ProbedWay(Route route)
{
    /// <summary>How much longer than a round trip an echo may take on a silent way. It is short, because a member's
    /// failover lease has to outlast the change to a relay.</summary>
    public const long Patience = 400;

    /// <summary>The same while other things arrive, so that the echo may only be waiting in a queue. A lease
    /// cannot wait so long, because things also arrive on a link that is broken in the other direction.</summary>
    private const long BusyPatience = 1_500;

    /// <summary>The round trip is the minimum of this window and the one before it.</summary>
    private const long Window = 30_000;

    private long? _waitingSince;
    private long? _progressedAt;
    private bool _isOverdue;
    private long _windowStart;
    private long? _least;
    private long? _leastBefore;

    public Route Route => route;

    /// <summary>Null before the first probe.</summary>
    public long? ProbedAt { get; private set; }

    /// <summary>Since when every echo has come in time; null if the last one has not.</summary>
    public long? SoundSince { get; private set; }

    /// <summary>A minimum, because queues and busy processors only ever add time. Null before the first echo.</summary>
    public long? RoundTrip => _leastBefore < _least ? _leastBefore : _least;

    /// <summary>At a distance the search for a route takes round trips that a lease cannot spare, so it begins that
    /// much sooner. The way may still answer meanwhile.</summary>
    private long UrgentPatience => Math.Max(Patience / 10, Patience - (3 * (RoundTrip ?? 0)));

    public void Probed(long now) => (ProbedAt, _waitingSince) = (now, _waitingSince ?? now);

    public void Echoed(long stamp, long now)
    {
        _waitingSince = stamp < ProbedAt ? ProbedAt : null;
        _isOverdue = false;
        SoundSince ??= now;
        if (_least is null || now - _windowStart >= Window)
        {
            (_leastBefore, _least, _windowStart) = (_least, null, now);
        }

        _least = Math.Min(_least ?? long.MaxValue, Math.Max(0, now - stamp));
    }

    /// <summary>A probe or its echo may wait behind bytes that are still moving, so the wait begins anew.</summary>
    public void Progressed(long now) =>
        (_progressedAt, _waitingSince, _isOverdue) = (now, _waitingSince is null ? null : now, false);

    /// <summary>Earlier echoes no longer show that the way works.</summary>
    public void Doubt() => SoundSince = null;

    public long WaitedFor(long now) => now - (_waitingSince ?? now);

    /// <param name="heardAt">When anything last arrived on this way.</param>
    /// <param name="isUrgent">A lease depends on this way.</param>
    /// <returns>Whether an echo is overdue. Only an echo or progress ends that.</returns>
    public bool Check(long now, long heardAt, bool isUrgent)
    {
        var isBusy = now - heardAt < Patience || now - _progressedAt < BusyPatience;
        var usual = isBusy ? BusyPatience : Patience;
        _isOverdue |= WaitedFor(now) - (RoundTrip ?? 0) >= (isUrgent ? UrgentPatience : usual);
        SoundSince = _isOverdue ? null : SoundSince;
        return _isOverdue;
    }
}
