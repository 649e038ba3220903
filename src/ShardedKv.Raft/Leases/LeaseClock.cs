namespace ShardedKv.Raft.Leases;

/// <summary>
/// Tracks a leader's lease, which starts at the send time of the newest round that a quorum has answered. If the
/// options are null, there is never a lease.
/// </summary>
internal sealed class LeaseClock(LeaseOptions? options)
{
    /// <summary>
    /// The maximum number of unanswered rounds to remember. Beyond it the oldest is dropped, because a newer round
    /// gives a longer lease.
    /// </summary>
    private const int RoundsMax = 64;

    private readonly Queue<(long Round, MonotonicTime SentAt)> _unansweredRounds = [];
    private MonotonicTime? _leaseStart;
    private bool _ended;

    public bool IsOn => options is not null;

    /// <summary>The first instant at which the lease no longer holds, or null if there is no lease.</summary>
    public MonotonicTime? Until => options is not null && !_ended && _leaseStart is { } from
        ? new MonotonicTime(from.Milliseconds + options.LeaseMilliseconds)
        : null;

    /// <summary>Records the time at which a round was sent.</summary>
    /// <param name="now">Must not be later than the moment at which the round's messages leave. An earlier time only
    /// shortens the lease.</param>
    public void Sent(long round, MonotonicTime now)
    {
        if (options is null)
        {
            return;
        }

        if (_unansweredRounds.Count == RoundsMax)
        {
            _unansweredRounds.Dequeue();
        }

        _unansweredRounds.Enqueue((round, now));
    }

    /// <param name="majorityRound">The newest round that a quorum has answered.</param>
    public void Confirm(long majorityRound)
    {
        while (_unansweredRounds.TryPeek(out var oldest) && oldest.Round <= majorityRound)
        {
            _leaseStart = _unansweredRounds.Dequeue().SentAt;
        }
    }

    /// <summary>
    /// Ends the lease for the rest of the term. A replica that was told to take over can be elected even while the
    /// voters' promises last.
    /// </summary>
    public void End() => _ended = true;

    public bool Holds(MonotonicTime now) => now < Until;
}
