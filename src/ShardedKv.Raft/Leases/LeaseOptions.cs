namespace ShardedKv.Raft.Leases;

/// <summary>
/// Configures leases, which let a leader answer reads without a round of heartbeats (thesis §6.4.1) as long as clock
/// drift stays within its bound. All replicas of a group must use the same options, because a replica without them
/// makes no promise to the leader.
/// </summary>
/// <param name="PromiseMilliseconds">How long a voter refuses to help elect another leader after it has heard from one,
/// and after its own restart, measured by its own clock. It must be positive, and corresponds to the shortest election
/// timeout.</param>
/// <param name="DriftPercentMax">The maximum percentage, from 0 to 50, by which a replica's monotonic clock may run
/// faster or slower than real time. If a clock drifts more, reads may be stale.</param>
internal sealed record LeaseOptions(long PromiseMilliseconds, int DriftPercentMax)
{
    /// <summary>
    /// How long a lease lasts by the leader's clock, counted from the sending of a round. If all clocks are within
    /// their bound, the lease ends before the earliest promise does.
    /// </summary>
    public long LeaseMilliseconds => PromiseMilliseconds * (100 - DriftPercentMax) / (100 + DriftPercentMax);

    internal void Check()
    {
        if (PromiseMilliseconds <= 0)
        {
            throw new ReplicaOptionsException(
                nameof(PromiseMilliseconds), $"must be positive, but is {PromiseMilliseconds}");
        }

        if (DriftPercentMax is < 0 or > 50)
        {
            throw new ReplicaOptionsException(nameof(DriftPercentMax), $"must be 0 to 50, but is {DriftPercentMax}");
        }
    }
}
