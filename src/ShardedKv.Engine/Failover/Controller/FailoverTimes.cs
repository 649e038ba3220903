namespace ShardedKv.Engine.Failover;

/// <summary>The times of the membership protocol, in milliseconds, that are not settings.</summary>
internal static class FailoverTimes
{
    public const long TimeoutMin = 1_000;

    /// <summary>This is also the time that a member is given if its own timeout is not known.</summary>
    public const long TimeoutMax = 30_000;

    public const long RenewalInterval = 200;

    /// <summary>The keeper names a member as a holder for this long after a renewal.</summary>
    public const long Fresh = 3 * RenewalInterval;

    /// <summary>If no renewal was confirmed for longer, the keeper may have been paused or without a majority. It
    /// cannot blame the members for that time, and begins all leases anew.</summary>
    public const long KeeperGapMax = 700;

    /// <summary>The keeper's read may have to wait for another read's round before it gets its own.</summary>
    public const int KeeperGapRoundTrips = 3;

    /// <summary>After its own lease has run out, a member assumes for this long that the others have the same trouble.
    /// It then suspects only those that it cannot reach itself.</summary>
    public const long Leniency = 30_000;

    /// <summary>All ends of the broken links get this long to report them, before the keeper chooses whom to give up.
    /// </summary>
    public const long CutOffHearing = 2_000;

    /// <summary>How much of the time without a leader counts toward a member's timeout. Two fifths of the timeout are
    /// always left for reaching the new keeper, and all of it after an outage in which every lease has run out.
    /// </summary>
    public static long CountedOfGap(long gap, long timeout) =>
        gap < Validity(timeout) ? Math.Min(gap, timeout * 3 / 5) : 0;

    /// <summary>The member stops a tenth early, which allows for clocks that run at different rates, and gives its
    /// actors time to stop.</summary>
    public static long Validity(long timeout) => timeout - (timeout / 10);

    /// <summary>The longest round trip at which a member keeps its lease. A renewal is answered after up to three round
    /// trips, and its lease has to last until the next answer, up to two later.</summary>
    public static long RoundTripMax(long timeout) => (Validity(timeout) - RenewalInterval) / 5;

    /// <summary>A timeout with which members also keep their leases while the meta group elects a leader.</summary>
    /// <remarks>When the leader crashes, the last renewal that it granted is up to one interval and 2.5 round trips
    /// old. Its last heartbeat travels for half a round trip, and the election timeout of up to 1 s follows. The
    /// pre-vote, the vote and the new keeper's write take one round trip each, and its answer half of one. The lease
    /// thus has to last 1.2 s and 6.5 round trips. The rest is for timers, disks and <see cref="Validity"/>.</remarks>
    public static long TimeoutFor(long roundTrip) => Math.Min(TimeoutMax, 1_300 + (8 * roundTrip));
}
