using ShardedKv.Core.Requests;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Transactions;

/// <summary>Decides when a leader searches for transactions that their coordinators have abandoned.</summary>
/// <remarks>The parts of one transaction become due one after another, and other requests wait for the keys of each, so
/// the next search follows soon. While the same transaction stays the oldest, the pause doubles. Otherwise a lagging
/// group would get more and more copies of the same request.</remarks>
internal sealed class TransactionSweep
{
    /// <summary>How many round trips a transaction may take before it is recovered. Locking shards in order takes two
    /// round trips for each, and a transaction that is aborted sooner has to start over. One with many shards asks for
    /// more time (<see cref="ExtendedAttemptId"/>).</summary>
    private const int TimeoutRoundTrips = 32;

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(8);

    private (LogTime First, MonotonicTime At)? last;
    private TimeSpan pause;

    /// <summary>Returns how many more milliseconds the leader waits, on these links, after a shard considers a
    /// transaction overdue.</summary>
    public static long DelayOn(LinkMap links) =>
        links.Fit(TransactionRows.RecoveryTimeoutMilliseconds,
            TimeoutRoundTrips) - TransactionRows.RecoveryTimeoutMilliseconds;

    /// <param name="first">The log time at which the oldest unfinished transaction became due.</param>
    /// <returns>True if the caller must search now.</returns>
    public bool IsDue(LogTime first, MonotonicTime now)
    {
        var wait = first == last?.First ? pause : PauseMin;
        if (now.Milliseconds - last?.At.Milliseconds < wait.TotalMilliseconds)
        {
            return false;
        }

        last = (first, now);
        pause = wait * 2 < PauseMax ? wait * 2 : PauseMax;
        return true;
    }
}
