using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Replication;

namespace ShardedKv.Raft.Quiescence;

/// <summary>
/// Decides when a leader may sleep. After enough idle ticks the leader asks every member to sleep, and it sleeps itself
/// once all have agreed.
/// </summary>
/// <remarks>
/// An unreachable member keeps its group awake, unless it is a read-only learner. Any activity must cancel the attempt:
/// followers treat the position in <see cref="Quiesce"/> as committed, which would be wrong after a new proposal.
/// </remarks>
internal sealed class QuiesceNegotiation(int idleTicks)
{
    private readonly HashSet<ReplicaId> _agreed = [];
    private int _idle;

    /// <summary>The number of the current attempt, which replies must echo. It is 0 before the first attempt.</summary>
    public long Attempt { get; private set; }

    /// <summary>
    /// Whether an attempt is in progress, in which case the leader sends <see cref="Quiesce"/> instead of heartbeats.
    /// </summary>
    public bool IsAsking { get; private set; }

    public bool IsOn => idleTicks > 0;

    /// <param name="idle">Whether nothing is in flight and the followers have the whole log.</param>
    public void Tick(bool idle)
    {
        if (!idle)
        {
            Stop();
            return;
        }

        _idle++;
        if (!IsAsking && _idle >= idleTicks)
        {
            StartAttempt();
        }
    }

    /// <summary>Starts a new attempt without waiting for the idle period.</summary>
    public void StartAttempt()
    {
        IsAsking = true;
        Attempt++;
        _agreed.Clear();
    }

    public void Stop()
    {
        _idle = 0;
        IsAsking = false;
    }

    /// <returns>True when the leader may sleep: all followers but the read-only ones agreed to this attempt.</returns>
    public bool RecordAgreement(ReplicaId follower, long attempt, IReadOnlyList<Progress> followers)
    {
        if (!IsAsking || attempt != Attempt)
        {
            return false;
        }

        _agreed.Add(follower);
        return MaySleep(followers);
    }

    private bool MaySleep(IReadOnlyList<Progress> followers)
    {
        foreach (var follower in followers)
        {
            if (!follower.IsReadOnly && !_agreed.Contains(follower.Replica))
            {
                return false;
            }
        }

        return true;
    }
}
