namespace ShardedKv.Engine.Failover;

/// <summary>Defines the fixed intervals and timeouts of the membership protocol, in milliseconds.</summary>
internal static class FailoverTimes
{
    public const long TimeoutMin = 1_000;

    /// <summary>The longest lease timeout. It is also assumed for a member whose own timeout is unknown.</summary>
    public const long TimeoutMax = 30_000;

    public const long RenewalInterval = 200;

    /// <summary>The keeper lists a member as a lease holder for this long after its last renewal.</summary>
    public const long RenewalFreshFor = 3 * RenewalInterval;

    /// <summary>
    /// The longest gap between two confirmed reads of the keeper. After a longer gap the keeper may have been paused or
    /// without a quorum. It cannot blame the members for that time, so it restarts all lease timeouts.
    /// </summary>
    public const long KeeperGapMax = 700;

    /// <summary>
    /// The round trips to which <see cref="KeeperGapMax"/> is fitted on a slow network. The keeper's read may have to
    /// wait for another read's confirmation round before its own begins.
    /// </summary>
    public const int KeeperGapRoundTrips = 3;

    /// <summary>
    /// After its own lease has expired, a member assumes for this long that the others have the same problem. Meanwhile
    /// it suspects only the members that it cannot reach itself.
    /// </summary>
    public const long Leniency = 30_000;

    /// <summary>How long the keeper collects reports of broken links before it chooses a member to evict.</summary>
    public const long CutOffReportWindow = 2_000;

    /// <summary>
    /// Returns how much of the time without a leader counts toward a member's timeout. The member always keeps two
    /// fifths of its timeout to reach the new keeper, and all of it after an outage in which every lease expired.
    /// </summary>
    public static long CountedOfGap(long gap, long timeout) =>
        gap < Validity(timeout) ? Math.Min(gap, timeout * 3 / 5) : 0;

    /// <summary>
    /// Returns how long a member may use its lease. The member stops a tenth of the timeout early, which allows for
    /// clock drift and gives its actors time to stop.
    /// </summary>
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
