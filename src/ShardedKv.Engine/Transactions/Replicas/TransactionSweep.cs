using ShardedKv.Core.Sessions;
using ShardedKv.Engine.Network;
using ShardedKv.Raft;

namespace ShardedKv.Engine.Transactions;

/// <summary>When a leader looks for transactions that nobody goes on with.</summary>
/// <remarks>The parts of one transaction come due one after the other, and others wait for the keys of each, so the next look follows soon. While the same one is left the pauses double: a
/// group that lags behind would be asked the same ever more often.</remarks>
internal sealed class TransactionSweep
{
    /// <summary>A transaction that locks its shards one after another takes two round trips for each of them. If it
    /// were ended before that, it would start over. One with many shards asks for more (<see cref="PatientAttempt"/>).
    /// </summary>
    private const int PatienceRoundTrips = 32;

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(8);

    private (LogTime First, MonotonicTime At)? last;
    private TimeSpan pause;

    /// <summary>For how many milliseconds a leader leaves a transaction alone after its shard has called it due.
    /// </summary>
    public static long DelayOn(LinkMap links) =>
        links.Fit(TransactionRows.PatienceMilliseconds, PatienceRoundTrips) - TransactionRows.PatienceMilliseconds;

    /// <param name="first">Since when the oldest one has been left.</param>
    /// <returns>True: it is looked now.</returns>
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
